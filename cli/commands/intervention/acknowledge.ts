import { wholeNumber } from '../../options/values.ts';
import { examples, notes } from '../../output/help-text.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

export function defineAcknowledge(define: Define): void {
  define<CommonOptions & { loss?: number; reason?: string }>(
    'acknowledge <tenant>',
    (command) =>
      command
        .description('acknowledge that a recovery has lost writes')
        .option('--loss <id>', 'only this loss, as "nanny get" shows it (default: all)', wholeNumber)
        .option('--reason <text>', 'a note for the timeline')
        .addHelpText('after', examples('acknowledge acme --reason "replayed the orders"'))
        .addHelpText(
          'after',
          notes('This ends the warning and its alarm. See docs/runbooks/writes-lost.md.'),
        ),
    async (context, { loss: id, reason }, tenantId) => {
      const api = await context.api();
      const answer = await api.call('acknowledgeLosses', { tenantId, body: { id, reason } });
      context.print(answer, () =>
        answer.acknowledged.length === 0
          ? [
              `Tenant "${tenantId}" has no unacknowledged loss${id === undefined ? '' : ` with the id ${id}`}.`,
            ]
          : answer.acknowledged.map(({ message }) => `Acknowledged: ${message}`),
      );
    },
  );
}
