// Rule S6 for the source of a new cluster: the snapshot, or the surviving member's data (the seed), from which it starts.
// The source must have every acknowledged write that still exists on a member, on a disk or in the bucket, unless an
// operator has accepted the loss. The rule works this out again from the record and the observation, so that a mistake
// in the plan that chose the source cannot lose data.

import { isAhead, type LogPosition } from '../../contracts/etcd/raft-log.ts';
import { isOfLaterIncarnation } from '../../contracts/etcd/revisions.ts';
import { smallestQuorum } from '../features/1-cluster/quorum/smallest-quorum.ts';
import { dataMembers, isOfNonVoter, knownRevision } from '../features/4-lifecycle/handover/witnesses.ts';
import { type Handover, handoverOf } from '../model/record/handover.ts';
import type { Rule, SafetyContext } from './rule.ts';
import {
  type ChosenSource,
  isLossAccepted,
  membersThatMayBeAhead,
  whyNewerDataMayExist,
} from './source-omissions.ts';

/** Checked once, when the handover enters the stage `start`, after which the source cannot be changed. */
export const verifiedSource: Rule = (context) => {
  const { step, tenant, observation } = context;
  const handover = handoverOf(tenant);
  if (step.kind !== 'advance-handover' || step.to !== 'start' || handover === undefined) return undefined;

  // Without a saved snapshot, the cluster starts from the seed.
  const { saved } = step;
  const { seed } = handover;
  const revision = saved?.source.revision ?? seed?.revision;
  if (revision === undefined) return 'there is no source';
  const log = saved ? saved.log : seed && observation.logs?.[seed.member];
  const source: ChosenSource = { revision, log, from: saved?.from };

  if (handover.cause === 'restore') return whyNotAsRequested(context, handover, source);
  if (handover.bound !== undefined) return whyBehindFailedSource(handover, handover.bound, source);

  const incomparable = whyLogsAreIncomparable(context, handover);
  if (log !== undefined && hasEveryCommittedWrite(context, handover, log, revision)) {
    // That conclusion compares logs, so it stands only if they can be compared.
    return incomparable;
  }
  // A learner or a leaving member need not have received the latest writes.
  if (isOfNonVoter(tenant, saved) && !isLossAccepted(handover, source, 'partial'))
    return 'the source is no voter';
  return incomparable ?? whyNewerDataMayExist(context, handover, source);
};

/** A restore discards writes on purpose. Its source has to be the state that the owner asked for. */
function whyNotAsRequested(
  { tenant }: SafetyContext,
  { bound: failedSourceRevision }: Handover,
  { revision }: ChosenSource,
): string | undefined {
  const requested = tenant.restore?.prepared?.source.revision;
  const replacesFailedSource = failedSourceRevision !== undefined && revision >= failedSourceRevision;
  if (revision === requested || replacesFailedSource) return undefined;
  return `the restore was requested to revision ${requested}`;
}

/**
 * An earlier source has passed this rule, but etcd could not start from it. The old members may be gone by now, so the next
 * source is compared only with that one: after a source at revision 900 has failed, one at 850 needs an approval.
 */
function whyBehindFailedSource(
  handover: Handover,
  failedSourceRevision: number,
  source: ChosenSource,
): string | undefined {
  if (source.revision >= failedSourceRevision || isLossAccepted(handover, source, 'bound')) return undefined;
  return `the source ends at revision ${source.revision}, before ${failedSourceRevision}`;
}

/**
 * A committed write is in the logs of a quorum. If the members that may be ahead of the source are too few for a quorum,
 * the source has every such write. For example, of three members, the one with the longer of any two logs has them all.
 * Nothing else that is known may contradict this.
 */
function hasEveryCommittedWrite(
  context: SafetyContext,
  handover: Handover,
  log: LogPosition,
  revision: number,
): boolean {
  const { tenant, observation } = context;
  const noQuorumIsAhead =
    membersThatMayBeAhead(context, handover, log).length < smallestQuorum(tenant, observation);
  const reachesKnownRevision = revision >= knownRevision(tenant, observation);
  // A member that stops in order reports where its log ends, as its final seal.
  const isAnyFinalSealAhead = dataMembers(tenant).some(
    ({ finalSeal }) => finalSeal !== undefined && isAhead(finalSeal.log, log),
  );
  return noQuorumIsAhead && reachesKnownRevision && !isAnyFinalSealAhead;
}

/**
 * Raft terms and indexes begin again in each cluster, so the log on a disk of an earlier cluster may look longer than it
 * is. Such a disk shows itself by its revision, because each new cluster raises the revisions by a large step.
 */
function whyLogsAreIncomparable(
  { tenant }: SafetyContext,
  { saved = [], seed }: Handover,
): string | undefined {
  const highest = Math.max(seed?.revision ?? 0, ...saved.map(({ source }) => source.revision));
  const isOfEarlierCluster = (revision: number): boolean =>
    isOfLaterIncarnation({ highestRevision: revision }, highest);
  const earlier = saved.find(
    ({ from, log, source }) =>
      log !== undefined && !(from in tenant.members) && isOfEarlierCluster(source.revision),
  );
  return earlier && `the log of ${earlier.from} is of an earlier cluster, and cannot be compared`;
}
