import { requestFor } from '../../../client/api/request.ts';
import { type PaceOptions, submit, withPace } from '../../options/waiting.ts';
import { examples } from '../../output/help-text.ts';
import type { Define } from '../../terminal/define.ts';

export function defineReplace(define: Define): void {
  define<PaceOptions & { reason?: string }>(
    'replace <tenant> <member>',
    (command) =>
      withPace(command, 'the new member is ready and the old one is removed')
        .description('replace a member with a new one in the same zone')
        .option('--reason <text>', 'reason to record in the timeline')
        .addHelpText(
          'after',
          examples('replace acme mk3x9q2ab --wait', 'replace acme mk3x9q2ab --reason "slow disk"'),
        ),
    async (context, options, tenantId, member = '') => {
      const { reason, fast } = options;
      const body = { ...(reason !== undefined && { reason }), ...(fast && { fast }) };
      await submit(context, options, tenantId, requestFor('replaceMember', { tenantId, member, body }), {
        doing: `Replacing ${member} of`,
        done: () => `Member ${member} of "${tenantId}" is replaced`,
      });
    },
  );
}
