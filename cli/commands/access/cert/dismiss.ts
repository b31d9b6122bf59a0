import { examples, notes } from '../../../output/help-text.ts';
import { UsageError } from '../../../system/errors.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineCertDismiss(define: Define): void {
  define<CommonOptions & { user?: string }>(
    'dismiss <tenant> [id]',
    (command) =>
      command
        .description('dismiss the expiry warning of a certificate or a client CA')
        .option('--user <name>', 'dismiss all current certificates of this user')
        .addHelpText(
          'after',
          examples('cert dismiss acme --user alice', 'cert dismiss acme 5f0c9e4b7a61d2c8804e1f3a95b7d026'),
        )
        .addHelpText(
          'after',
          notes(
            '"nanny get" shows the id with the warning. A dismissed certificate stays valid until it expires.',
          ),
        ),
    async (context, { user }, tenantId, id) => {
      if ((id === undefined) === (user === undefined))
        throw new UsageError(
          `Specify either an id or --user <name>. To see the warnings: nanny get ${tenantId}`,
        );
      const api = await context.api();
      const body = user === undefined ? { id: id?.toLowerCase() } : { user };
      const answer = await api.call('dismissCredentials', { tenantId, body });
      context.print(answer, () => [
        `Tenant "${tenantId}" no longer warns of the expiry of ${answer.dismissed.join(', ')}.`,
      ]);
    },
  );
}
