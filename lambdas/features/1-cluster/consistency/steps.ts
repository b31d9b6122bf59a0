// The steps that compare the members' hashes, and that settle a *dispute*, in which their data differs. The *verdict*
// names the members whose data is kept (verdict.ts). For the rules, see docs/development/consistency.md.

import { messageOf, StillRunningError } from '../../../../contracts/lib/errors.ts';
import { dispatch } from '../../../engine/dispatch.ts';
import { attempt, fencingTokenOf, targetOf } from '../../../engine/nanny-calls.ts';
import type { Dispatcher } from '../../../engine/ports/dispatcher.ts';
import type { NannyClient } from '../../../engine/ports/nanny.ts';
import { type Handlers, perform } from '../../../engine/step-handler.ts';
import { membersIn } from '../../../model/members.ts';
import { disputeOf, withConsistency } from '../../../model/record/consistency.ts';
import { withDisksOfMembersKept } from '../disks/changes.ts';
import { type WorkDeps, workHandlers } from '../worker/steps.ts';
import { withAgreement, withDispute, withNewDispute, withRoundOfHashes } from './changes.ts';
import { askHashes, isCompacted, revisionsOf } from './observe.ts';
import { areComparable, groupsOf, hasOtherVerdict, splitOf } from './verdict.ts';

interface CompareDeps {
  readonly nannies: Pick<NannyClient, 'hashKv'>;
  readonly dispatcher: Pick<Dispatcher, 'enqueue'>;
}

const retryMs = 30_000;

/** The comparison of all voters, at the end of a repair or in the backup function. */
export function compareHandlers(deps: CompareDeps) {
  return {
    async 'compare-members'({ members, revision }, { tenant, observation, now }) {
      const { hashes, errors } = await askHashes(deps.nannies, tenant, members, revision);
      if (errors.length > 0 && errors.every((error) => error instanceof StillRunningError)) {
        const comparing = { revision, since: now.toISOString() };
        return {
          event: 'none',
          message: `The members are computing the hash of revision ${revision}.`,
          mutate: (stored) =>
            stored.consistency?.comparing?.revision === revision
              ? undefined
              : withConsistency(stored, { comparing }),
        };
      }
      if (errors.length > 0 || !areComparable(hashes)) {
        const retryAt = new Date(now.getTime() + retryMs).toISOString();
        return {
          event: 'none',
          message: `The members could not be compared: ${errors.length > 0 ? messageOf(errors[0]) : 'a compaction is running'}.`,
          mutate: (stored) => withConsistency(stored, { comparing: undefined, retryAt }),
        };
      }
      if (groupsOf(hashes).length === 1) {
        const message = `All members have the same data at revision ${revision}.`;
        return {
          event: 'none',
          message,
          mutate: (stored) => withAgreement(stored, members, observation, now),
        };
      }
      await dispatch(deps, tenant, now, { kind: 'wanted', controller: 'sweep', seconds: 1 });
      const reason = `the data of the members differs at revision ${revision}`;
      return {
        message: `Comparison of hashes: ${reason}.`,
        mutate: (stored) =>
          disputeOf(stored) === undefined
            ? withDispute(withNewDispute(stored, reason, revision, now), { firstSplit: splitOf(hashes) })
            : undefined,
      };
    },
  } satisfies Handlers;
}

/** The steps of a repair that settle a dispute. */
export function disputeHandlers(
  deps: WorkDeps & { readonly nannies: Pick<NannyClient, 'hashKv' | 'forgetHashes' | 'raiseCorrupt'> },
) {
  return {
    /**
     * One round of hashes decides nothing. This notes how it divided the members, and clears the nannies' cached hashes.
     */
    'repeat-hashes': ({ split }, { tenant }) =>
      attempt(async () => {
        await Promise.all(
          Object.keys(split).map((name) => deps.nannies.forgetHashes(targetOf(tenant, name)!)),
        );
        return {
          message: 'The members compute their hashes again, to confirm the mismatch.',
          mutate: (stored) => withRoundOfHashes(stored, split),
        };
      }),

    /** One member is enough to raise the alarm for the whole cluster. */
    'block-writes': ({ member }, { tenant }) =>
      attempt(async () => {
        await deps.nannies.raiseCorrupt(targetOf(tenant, member)!, fencingTokenOf(tenant));
        return {
          message: 'Raised the alarm CORRUPT: writes are refused until it is known which copy is right.',
        };
      }),

    /** Breaks a tie: notes the members' hashes at the revision where a backup ends, and has a worker hash that backup. */
    async 'consult-backup'({ backupId, revision, zone, order }, context) {
      const { tenant, observation } = context;
      // A member that refuses to start is left out if its database ends before that revision.
      const refusing = revisionsOf(tenant, observation, 'refusing');
      const { hashes, errors } = await askHashes(
        deps.nannies,
        tenant,
        Object.keys(observation.hashes!).filter((name) => (refusing.get(name) ?? revision) >= revision),
        revision,
      );
      if (errors.some(isCompacted)) {
        const problem = `it ends at revision ${revision}, which the members have compacted`;
        return {
          message: `Backup ${backupId} does not show which members are right: ${problem}.`,
          mutate: (stored) => withDispute(stored, { backup: { backupId, revision, hashes: {}, problem } }),
        };
      }
      if (errors.length > 0) return { message: messageOf(errors[0]), notYet: messageOf(errors[0]) };
      // Two hashes compare only with the same compaction.
      const { compactRevision } = Object.values(hashes)[0]!;
      const compacted = { ...order, ...(compactRevision > 0 && { compactRevision }) };
      const { operationId } = tenant.remediation!;
      const work = { kind: 'order-work', purpose: 'restore', operationId, zone, order: compacted } as const;
      const ordered = await perform(workHandlers(deps), work, context);
      const values = Object.fromEntries(Object.entries(hashes).map(([name, { hash }]) => [name, hash]));
      return {
        event: 'decided',
        message: `A worker restores the verified backup ${backupId} up to revision ${revision}, to show which members are right.`,
        mutate: (stored) => {
          const next = ordered.mutate?.(stored);
          return next && withDispute(next, { backup: { backupId, revision, hashes: values } });
        },
      };
    },

    /** Records that the consulted backup has not broken the tie. */
    async 'note-undecided'({ problem, contradicts }, { tenant }) {
      const backup = disputeOf(tenant)!.backup!;
      return {
        message: `Backup ${backup.backupId} does not show which members are right: ${problem}.`,
        mutate: (stored) =>
          withDispute(stored, { backup: { ...backup, problem, ...(contradicts && { contradicts }) } }),
      };
    },

    /** Records the verdict, and keeps the disks of the voters that will be removed: all but the trusted ones that run. */
    async 'note-verdict'({ trusted, rejected }, { tenant, observation, now }) {
      const running = revisionsOf(tenant, observation);
      const others = membersIn(tenant, 'voting').flatMap(({ name }) =>
        trusted.members.includes(name) && running.has(name) ? [] : name,
      );
      const differ = rejected.length > 0 ? ` Other data is on ${rejected.join(', ')}.` : '';
      return {
        event: 'decided',
        message: `The data of ${trusted.members.join(', ')} is kept: ${trusted.because}.${differ}`,
        mutate: (stored) => {
          if (hasOtherVerdict(stored, tenant)) return undefined;
          const seen = { ...stored, highestRevision: Math.max(stored.highestRevision, ...running.values()) };
          return withDispute(withDisksOfMembersKept(seen, others, now), {
            trusted,
            rejected: [...rejected],
            decidedAt: disputeOf(stored)?.decidedAt ?? now.toISOString(),
          });
        },
      };
    },
  } satisfies Handlers;
}
