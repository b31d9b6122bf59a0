import { requestFor } from '../../../client/api/request.ts';
import { submit, type WaitOptions, withWaiting } from '../../options/waiting.ts';
import { examples, notes } from '../../output/help-text.ts';
import { CliError } from '../../system/errors.ts';
import { type ConfirmOptions, confirm, withYes } from '../../terminal/confirm.ts';
import type { Define } from '../../terminal/define.ts';

export function defineTrust(define: Define): void {
  define<WaitOptions & ConfirmOptions>(
    'trust <tenant> <member>',
    (command) =>
      withWaiting(withYes(command), 'the repair has ended')
        .description("keep this member's copy when the members' data differs")
        .addHelpText('after', examples('compare acme', 'trust acme m4k2x9a7q --wait'))
        .addHelpText(
          'after',
          notes(
            'Needed only if the repair reports that no majority agrees, or a recovery that the data differs. See "nanny docs not-writable".',
          ),
        ),
    async (context, options, tenantId, member) => {
      if (!(await confirm(context, 'trust', `Keep the data of ${member}?`, options))) {
        const message = `This replaces every member whose data differs from that of ${member}. Add --yes to confirm.`;
        throw new CliError(message, { code: 'not-confirmed' });
      }
      await submit(context, options, tenantId, requestFor('trustMember', { tenantId, member }), {
        doing: 'Repairing',
        done: (tenant) => `Tenant "${tenantId}" has the data of ${member}, and is ${tenant.phase}`,
      });
    },
  );
}
