import { plural } from '../../../../../contracts/api/amounts.ts';
import { StillRunningError } from '../../../../../contracts/lib/errors.ts';
import { fencingTokenOf, targetOf } from '../../../../engine/nanny-calls.ts';
import type { NannyClient, NannyTarget } from '../../../../engine/ports/nanny.ts';
import { type Handlers, notYet, type StepContext } from '../../../../engine/step-handler.ts';
import { quorumView } from '../../membership/plan/index.ts';
import { changingRepair } from '../changes.ts';

/** The steps that reclaim space in the database. */
export function spaceHandlers({
  nannies,
}: {
  readonly nannies: Pick<NannyClient, 'compact' | 'defragment' | 'disarm'>;
}) {
  return {
    async compact({ revision, kept, nospace }, context) {
      const target = voterOf(context);
      if (target === undefined) return notYet('no healthy voter can be reached');
      let message = `History compacted to revision ${revision}${kept > 0 ? `: ${plural(kept, 'revision')} kept` : ''}.`;
      try {
        await nannies.compact(target, fencingTokenOf(context.tenant), revision);
      } catch (error) {
        // A Kubernetes API server, or this function before a crash, has already compacted this far.
        if (/has been compacted/.test(String(error)))
          message = `The history before revision ${revision} was compacted already.`;
        // The revisions are unreadable by then, and each nanny awaits their removal before it defragments.
        else if (!(error instanceof StillRunningError)) throw error;
      }
      const space = { kept, ...(nospace && { wasFull: nospace }), defragmented: [] };
      return {
        message,
        // Only a defragmentation releases the pages that a compaction frees, so every member needs one again.
        mutate: changingRepair((remediation) => ({ ...remediation, space })),
      };
    },

    // Saves which member is next, because a member does not answer while it is defragmented.
    async 'begin-defragment'({ member }, { now }) {
      return {
        event: 'none',
        message: `${member} is defragmented next.`,
        mutate: changingRepair(({ space, ...remediation }) => ({
          ...remediation,
          space: { defragmented: [], ...space, defragmenting: { member, since: now.toISOString() } },
        })),
      };
    },

    async defragment({ member: name }, { tenant }) {
      const target = targetOf(tenant, name);
      if (target === undefined) return notYet(`${name} is no longer a voter`);
      try {
        await nannies.defragment(target, fencingTokenOf(tenant));
      } catch (error) {
        if (error instanceof StillRunningError) return notYet(`${name} is being defragmented`);
        throw error;
      }
      return {
        message: `Database of ${name} defragmented.`,
        mutate: changingRepair(
          ({ space: { defragmenting: _done, ...space } = { defragmented: [] }, ...remediation }) => ({
            ...remediation,
            space: { ...space, defragmented: [...new Set([...space.defragmented, name])].sort() },
          }),
        ),
      };
    },

    async disarm(_step, context) {
      const target = voterOf(context);
      if (target === undefined) return notYet('no healthy voter can be reached');
      const { disarmed } = await nannies.disarm(target, fencingTokenOf(context.tenant));
      // The alarm was already disarmed, and the members have yet to notice.
      if (disarmed === 0) return notYet('the alarm is disarmed, but not every member shows that yet');
      return { message: `Alarms disarmed: ${disarmed}.` };
    },
  } satisfies Handlers;
}

function voterOf({ tenant, observation, now }: StepContext): NannyTarget | undefined {
  const view = quorumView(tenant, observation, now);
  const voter = view.leader ?? view.healthy[0];
  return voter && { tenant, ip: voter.ip };
}
