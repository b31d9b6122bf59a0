import { requestFor } from '../../../client/api/request.ts';
import { disruptiveActions } from '../../../client/text/disruptive.ts';
import { submit, type WaitOptions, withWaiting } from '../../options/waiting.ts';
import { examples, notes } from '../../output/help-text.ts';
import { ask, type ConfirmOptions, withYes } from '../../terminal/confirm.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

interface ApproveOptions extends WaitOptions, ConfirmOptions {
  readonly question?: string;
}

export function defineApprove(define: Define): void {
  define<ApproveOptions>(
    'approve <tenant>',
    (command) =>
      withWaiting(withYes(command), 'the cluster is available')
        .description('approve a pending recovery and accept its data loss')
        .option(
          '--question <id>',
          'approve this question or offer, as shown by "nanny get", without prompting',
        )
        .addHelpText('after', examples('get acme', 'approve acme --wait', 'approve acme --question q0k3x9a2'))
        .addHelpText(
          'after',
          notes(
            'On a terminal the question is shown, and you confirm it. With --yes or without a terminal, and without --question, the approval is refused if the question has changed during this recovery.',
            'While a recovery waits for disks, it offers to continue without them. An offer is approved only on a terminal or with --question.',
          ),
        ),
    async (context, options, tenantId) => {
      const question = options.question ?? (await confirmed(context, tenantId, options));
      await submit(
        context,
        options,
        tenantId,
        requestFor('approveRecovery', { tenantId, ...(question !== undefined && { body: { question } }) }),
        { doing: 'Recovering', done: (tenant) => `Tenant "${tenantId}" is ${tenant.phase}` },
      );
    },
  );
}

/** Shows the open question, or else the offer. @returns its id if a person has confirmed it */
async function confirmed(
  context: CommandContext,
  tenantId: string,
  { yes }: ConfirmOptions,
): Promise<string | undefined> {
  if (context.json) return undefined;
  const api = await context.api();
  const tenant = await api.call('getTenant', { tenantId });
  const question = tenant.question ?? tenant.offer;
  if (!question) return undefined;
  context.progress(`${tenant.question ? 'Question' : 'Offer'} ${question.id}: ${question.text}`);
  // --yes is typed before the question is shown, so it does not approve this particular one.
  return yes
    ? undefined
    : (await ask(context, `${disruptiveActions.approve.effect}\nApprove it?`, {})) && question.id;
}
