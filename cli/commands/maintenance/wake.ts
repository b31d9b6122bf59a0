import { requestFor } from '../../../client/api/request.ts';
import { submit, type WaitOptions, withWaiting } from '../../options/waiting.ts';
import { examples } from '../../output/help-text.ts';
import type { Define } from '../../terminal/define.ts';

export function defineWake(define: Define): void {
  define<WaitOptions>(
    'wake <tenant>',
    (command) =>
      withWaiting(command, 'the cluster is available')
        .description('start a hibernated tenant with its current spec')
        .addHelpText('after', examples('wake acme --wait')),
    (context, options, tenantId) =>
      submit(context, options, tenantId, requestFor('wakeTenant', { tenantId }), {
        doing: 'Waking up',
        done: () => `Tenant "${tenantId}" is available again`,
      }),
  );
}
