// Downgrades a cluster by one minor version, such as from 3.6 to 3.5. The members keep their tasks and disks:
//
//   1. etcd's downgrade is enabled, which etcd validates first.
//   2. Every member converts its storage to the older version.
//   3. The members swap their etcd binary and restart, one by one, the leader last.
//
// No member can join while the downgrade is enabled. If one is lost meanwhile, the downgrade is therefore cancelled. A
// repair replaces the member, and this plan then starts again from the versions that are running.

import { minorOf } from '../../../../../contracts/etcd/versions.ts';
import { waitSoon } from '../../../../engine/decide.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { MembershipStep, PatchStep } from '../../../../engine/step-sets.ts';
import { membersIn } from '../../../../model/members.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { healthProblemOf, isDead } from '../../../1-cluster/quorum/health-problem.ts';
import {
  describeVoters,
  type QuorumView,
  quorumView,
  type Voter,
} from '../../../1-cluster/quorum/quorum-view.ts';
import { minorZero, versionOf } from '../../../1-cluster/versions/version-rules.ts';
import type { MembershipContext } from '../../membership/plan/choose.ts';
import { converge, preflight } from '../../membership/plan/converge.ts';
import { nameVoters } from '../../membership/plan/index.ts';
import { leavingDns, nextInTurn, prepareForWork } from '../../membership/plan/out-of-service.ts';

/** @param precondition returns a decision that has to come before any change, or undefined */
export function downgradeMinor(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
  precondition: () => Decision<PatchStep> | undefined,
): Decision<PatchStep> | undefined {
  const { version } = tenant.spec;
  const view = quorumView(tenant, observation, now);
  if (mustCancel(tenant, observation, now, view))
    return step({ kind: 'downgrade', action: 'cancel', version });
  const obstacle = preflight(tenant, observation, now, view) ?? precondition();
  if (obstacle) return obstacle;
  if (!hasOnlyWantedVoters(tenant))
    return converge(tenant, observation, now, { ...context, keepOutdated: true });
  if (view.coming.length > 0) {
    return waitSoon('wait-for-ready', `not ready yet: ${describeVoters(view, view.coming)}`);
  }

  // The voters that still run the newer minor version, according to the record.
  const toSwap = view.voters.filter((voter) => minorOf(versionOf(voter) ?? version) !== minorOf(version));
  const preparing =
    recordUnsavedSwap(tenant, observation, toSwap) ?? convertStorage(tenant, observation, view, toSwap);
  if (preparing) return preparing;

  const next = nextInTurn(toSwap, view);
  if (next === undefined) return converge(tenant, observation, now, context);
  // The member that restarted before gets its DNS record back, and the next one gives up its clients and leadership.
  return (
    nameVoters(tenant, observation, view, leavingDns(tenant, observation, view, next)) ??
    prepareForWork(tenant, observation, now, view, next) ??
    step({ kind: 'swap-binary', member: next.name, version })
  );
}

/** Whether the enabled downgrade keeps a lost member from being replaced. Cancelling it needs a quorum. */
function mustCancel(tenant: TenantRecord, observation: Observation, now: Date, view: QuorumView): boolean {
  // A member that is unready for a moment, as after a change of leader, is not replaced.
  const isMemberLost = view.unhealthy.some((voter) =>
    isDead(healthProblemOf(tenant, voter, observation, now), now),
  );
  return isMemberLost && view.holds && view.downgradeTo !== undefined && tenant.paused === undefined;
}

/** Whether the cluster has as many voters as its spec says, and no member is joining or leaving. */
const hasOnlyWantedVoters = (tenant: TenantRecord): boolean =>
  membersIn(tenant, 'voting').length === tenant.spec.members &&
  Object.values(tenant.members).every((member) => member.state === 'voting');

/**
 * A member may already run the older version, although a crash has kept that from being saved. Repeating its step brings
 * the record up to date. This goes first, because etcd ends its downgrade after the last swap, and by the outdated record
 * that looks like a cluster whose version is about to rise (see `convertStorage`).
 */
function recordUnsavedSwap(
  tenant: TenantRecord,
  observation: Observation,
  toSwap: readonly Voter[],
): Decision<PatchStep> | undefined {
  const { version } = tenant.spec;
  const swapped = toSwap.find((voter) => {
    const running = statusOf(voter.name, tenant, observation)?.self?.version;
    return running !== undefined && minorOf(running) === minorOf(version);
  });
  return swapped && step({ kind: 'swap-binary', member: swapped.name, version });
}

/** Stages 1 and 2. @returns undefined when the binaries may be swapped */
function convertStorage(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  toSwap: readonly Voter[],
): Decision<MembershipStep> | undefined {
  const { version } = tenant.spec;
  const target = minorZero(version);
  const withNewStorage = toSwap.filter(
    (voter) => statusOf(voter.name, tenant, observation)?.self?.storageVersion !== target,
  );
  const isEnabled = view.downgradeTo !== undefined;
  if (isEnabled) {
    if (withNewStorage.length === 0) return undefined;
    const reason = `storage is not at ${target} yet: ${describeVoters(view, withNewStorage)}`;
    return waitSoon('wait-for-storage-version', reason);
  }

  // Right after an upgrade, all voters run 3.6 but the cluster version and the storage are still at 3.5. They rise within
  // seconds, and a member that was swapped before would then refuse to run. So the plan waits for the rise, and enables
  // the downgrade afterwards. While one voter runs 3.5, the version cannot rise.
  const withOldStorage = toSwap.filter((voter) => !withNewStorage.includes(voter));
  const allRunNewerMinor = toSwap.length === view.voters.length;
  if (allRunNewerMinor && withOldStorage.length > 0) {
    const reason = `the cluster version has not yet risen to the members' version: ${describeVoters(view, withOldStorage)}`;
    return waitSoon('wait-for-storage-version', reason);
  }
  return withNewStorage.length > 0 ? step({ kind: 'downgrade', action: 'enable', version }) : undefined;
}
