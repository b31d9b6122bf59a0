import { table } from '../../output/format.ts';
import { examples } from '../../output/help-text.ts';
import type { Define } from '../../terminal/define.ts';

export function defineVersions(define: Define): void {
  define(
    'versions',
    (command) =>
      command
        .description('list the etcd versions that this deployment offers')
        .addHelpText('after', examples('versions')),
    async (context) => {
      const api = await context.api();
      const versions = await api.call('getVersions');
      context.print(versions, () =>
        table(
          ['VERSION', 'STATE', 'NOTE'],
          versions.offered.map(({ version, state, reason, runsAs }) => [
            version === versions.default ? `${version} (default)` : version,
            state,
            [runsAs && `new members run ${runsAs} instead`, reason].filter(Boolean).join('; '),
          ]),
        ),
      );
    },
  );
}
