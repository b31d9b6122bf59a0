import { requestFor } from '../../../client/api/request.ts';
import { disruptiveActions } from '../../../client/text/disruptive.ts';
import { submit, type WaitOptions, withWaiting } from '../../options/waiting.ts';
import { examples } from '../../output/help-text.ts';
import { type ConfirmOptions, confirm, withYes } from '../../terminal/confirm.ts';
import type { Define } from '../../terminal/define.ts';

export function defineHibernate(define: Define): void {
  define<WaitOptions & ConfirmOptions>(
    'hibernate <tenant>',
    (command) =>
      withWaiting(withYes(command), 'all members have stopped')
        .description('take a snapshot and stop all members to save cost')
        .addHelpText('after', examples('hibernate acme --wait')),
    async (context, options, tenantId) => {
      await confirm(context, 'hibernate', `Hibernate "${tenantId}"?`, options);
      await submit(context, options, tenantId, requestFor('hibernateTenant', { tenantId }), {
        doing: 'Hibernating',
        done: ({ hibernated }) => `Tenant "${tenantId}" is hibernated at revision ${hibernated?.revision}`,
        effect: () => disruptiveActions.hibernate.effect,
      });
    },
  );
}
