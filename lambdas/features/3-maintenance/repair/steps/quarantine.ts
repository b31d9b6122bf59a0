import { LeaseLostError, messageOf } from '../../../../../contracts/lib/errors.ts';
import { fencingTokenOf } from '../../../../engine/nanny-calls.ts';
import type { NannyClient, NannyTarget } from '../../../../engine/ports/nanny.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import { membersIn } from '../../../../model/members.ts';
import { withDispute, withQuarantineOrder } from '../../../1-cluster/consistency/changes.ts';
import { refusesClients } from '../../../1-cluster/quorum/avoided.ts';

/** The steps that keep clients away from members whose data is suspect. */
export function quarantineHandlers({
  nannies,
}: {
  readonly nannies: Pick<NannyClient, 'quarantine' | 'setService'>;
}) {
  const send = (target: NannyTarget, fence: number, isQuarantined: boolean): Promise<void> =>
    isQuarantined ? nannies.quarantine(target, fence) : nannies.setService(target, fence, { outSeconds: 0 });

  return {
    'confirm-dispute': async (_step, { now }) => ({
      event: 'decided',
      message: 'The mismatch is confirmed, and any member may have the damaged copy.',
      mutate: (stored) => withDispute(stored, { confirmedAt: now.toISOString() }),
    }),

    /** A nanny that fails holds up neither the others nor the repair. The plan sends its order again. */
    async 'set-quarantine'({ members, isQuarantined }, { tenant, observation, now }) {
      const problems: string[] = [];
      const changed: string[] = [];
      const ordered = membersIn(tenant, 'voting', 'learner').filter(({ name }) => members.includes(name));
      await Promise.all(
        ordered.map(async ({ name, ip }) => {
          try {
            await send({ tenant, ip }, fencingTokenOf(tenant), isQuarantined);
            if (refusesClients(tenant, name, observation) !== isQuarantined) changed.push(name);
          } catch (error) {
            if (error instanceof LeaseLostError) throw error;
            problems.push(`The order did not reach ${name}: ${messageOf(error)}.`);
          }
        }),
      );
      const names = changed.sort().join(', ');
      const result = isQuarantined
        ? `Clients are kept away from ${names}, whose data may be damaged.`
        : `The quarantine of ${names} has ended.`;
      const lines = [...(changed.length > 0 ? [result] : []), ...problems];
      return {
        ...(changed.length === 0 && { event: 'none' as const }),
        message: lines.join(' ') || 'The quarantine is renewed.',
        mutate: (stored) => withQuarantineOrder(stored, members, isQuarantined, now),
      };
    },
  } satisfies Handlers;
}
