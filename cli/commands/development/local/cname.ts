import { localControl } from '../../../local/local-target.ts';
import { examples, notes } from '../../../output/help-text.ts';
import { UsageError } from '../../../system/errors.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineLocalCname(define: Define): void {
  define<CommonOptions & { delete?: boolean }>(
    'cname <name> [target]',
    (command) =>
      command
        .description("point a DNS name of your own at a tenant's DNS name")
        .option('--delete', 'delete the record')
        .addHelpText(
          'after',
          `${examples(
            'local cname etcd.acme.example.com acme.c1.etcd-nanny.internal',
            'local cname etcd.acme.example.com --delete',
          )}\n${notes('The target can be a tenant of this local cloud or of its peer.')}`,
        ),
    async (context, options, givenName = '', givenTarget) => {
      if ((givenTarget === undefined) !== (options.delete === true))
        throw new UsageError('Give either a target or --delete.');
      const { deleteCname, dnsName, setCname } = await import('../../../local/cname.ts');
      const name = dnsName(givenName);
      const target = givenTarget === undefined ? undefined : dnsName(givenTarget);
      const { stateDir } = await localControl(context.world, options);
      if (target === undefined) {
        await deleteCname(context.world, stateDir, name);
        return context.print({ name, target: null, addresses: [] }, () => [`Deleted the record of ${name}.`]);
      }
      const addresses = await setCname(context.world, stateDir, name, target);
      context.print({ name, target, addresses }, () => [
        `${name} points to ${target}: ${addresses.join(', ')}`,
      ]);
    },
  );
}
