import { examples } from '../../output/help-text.ts';
import type { Define } from '../../terminal/define.ts';

export function defineResume(define: Define): void {
  define(
    'resume <tenant>',
    (command) =>
      command.description('resume automation after a pause').addHelpText('after', examples('resume acme')),
    async (context, _options, tenantId) => {
      const api = await context.api();
      const changed = await api.call('resumeTenant', { tenantId });
      context.print(changed, () => [`Automation of "${tenantId}" has resumed.`]);
    },
  );
}
