import { clockTime } from '../../output/format.ts';
import { examples } from '../../output/help-text.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

export function definePause(define: Define): void {
  define<CommonOptions & { reason?: string }>(
    'pause <tenant>',
    (command) =>
      command
        .description('pause all automation, including repairs; etcd keeps serving')
        .option('--reason <text>', 'reason to record in the timeline')
        .addHelpText('after', examples('pause acme --reason "investigating"')),
    async (context, { reason }, tenantId) => {
      const api = await context.api();
      const body = reason === undefined ? {} : { reason };
      const changed = await api.call('pauseTenant', { tenantId, body });
      const until = changed.tenant.paused?.until;
      const end = until ? ` until ${clockTime(until, context.world.now())}, which is its team's limit` : '';
      context.print(changed, () => [
        `Automation of "${tenantId}" is paused${end}, including repairs. To resume it: nanny resume ${tenantId}`,
      ]);
    },
  );
}
