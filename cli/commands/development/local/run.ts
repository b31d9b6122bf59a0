import { Argument } from 'commander';
import { stateDirOf } from '../../../deployment/target.ts';
import { runWithDns } from '../../../local/run-with-dns.ts';
import { examples } from '../../../output/help-text.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineLocalRun(define: Define): void {
  define(
    'run',
    (command) =>
      command
        .description("run a program that can resolve the tenants' DNS names")
        .addArgument(new Argument('<command...>', 'the program and its arguments'))
        .passThroughOptions()
        .addHelpText(
          'after',
          examples(
            'local run -- bash',
            'local run -- kube-apiserver --etcd-servers=https://acme.c1.etcd-nanny.internal:2379 ...',
          ),
        ),
    async (context, options, command) =>
      runWithDns(context.world, stateDirOf(context.world, options.state), command as unknown as string[]),
  );
}
