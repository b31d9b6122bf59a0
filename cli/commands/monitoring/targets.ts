import { resolve } from 'node:path';
import { plural } from '../../../contracts/api/amounts.ts';
import { httpOf, ports } from '../../../contracts/etcd/addresses.ts';
import { writeAtomically } from '../../../contracts/lib/atomic-write.ts';
import { messageOf } from '../../../contracts/lib/errors.ts';
import { endpointLimits, isBehindEndpoint, onlyThroughEndpoint } from '../../deployment/cell-endpoint.ts';
import { examples, notes } from '../../output/help-text.ts';
import { CliError } from '../../system/errors.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

export function defineTargets(define: Define): void {
  define<CommonOptions & { out?: string }>(
    'targets <tenant>',
    (command) =>
      command
        .description('list all members as Prometheus targets, healthy or not')
        .option('--out <file>', 'replace this file in one step, for file_sd_configs')
        .addHelpText('after', examples('targets acme --out acme-targets.json'))
        .addHelpText(
          'after',
          notes('Run it every minute. If it fails, the file stays as it was. See docs/guides/monitoring.md.'),
        ),
    async (context, { out }, tenantId) => {
      const tenant = await (await context.api()).call('getTenant', { tenantId });
      if (await isBehindEndpoint(context.world, tenant))
        context.progress(
          `Warning: ${onlyThroughEndpoint(tenantId)} Prometheus needs routes to these targets. ${endpointLimits}`,
        );
      const { members, spec } = tenant;
      const { httpPort = ports.client } = httpOf(spec);
      const groups = members
        .filter(({ state }) => state === 'voting')
        .map(({ ip, name, zone }) => ({ targets: [`${ip}:${httpPort}`], labels: { member: name, zone } }));
      const text = JSON.stringify(groups, undefined, 2);
      if (out === undefined) return context.print(groups, () => [{ verbatim: text }]);
      const file = resolve(context.world.cwd, out);
      try {
        writeAtomically(file, `${text}\n`, 0o666);
      } catch (cause) {
        throw new CliError(`${out} cannot be written: ${messageOf(cause)}`, { cause });
      }
      context.print(groups, () => [`Wrote ${plural(groups.length, 'target')} to ${out}.`]);
    },
  );
}
