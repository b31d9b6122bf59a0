import { waitSoon } from '../../../engine/decide.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { MembershipStep, PatchStep } from '../../../engine/step-sets.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import { statusOf } from '../../../observe/nanny-status.ts';
import type { Observation } from '../../../observe/observation.ts';
import type { MembershipContext } from '../../membership/plan/choose.ts';
import { converge, preflight } from '../../membership/plan/converge.ts';
import { nameVoters } from '../../membership/plan/index.ts';
import { leavingDns, nextInTurn, prepareForWork } from '../../membership/plan/out-of-service.ts';
import { healthProblemOf, isDead } from '../../quorum/health-problem.ts';
import { describeVoters, type QuorumView, quorumView, type Voter } from '../../quorum/quorum-view.ts';
import { minorOf, minorZero, versionOf } from '../../versions/version-rules.ts';

/**
 * Downgrades the cluster by one minor version: enable etcd's downgrade (which validates first) → wait until every
 * member's storage has the older version → swap the binaries in place one by one, the leader last. If a member is lost
 * meanwhile, the downgrade is cancelled, because no member can join before. A repair replaces the member, and then this
 * plan starts again from the running versions.
 *
 * @param ready a decision that has to come before any change, or undefined
 */
export function stepDown(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
  ready: () => Decision<PatchStep> | undefined,
): Decision<PatchStep> | undefined {
  const { version } = tenant.spec;
  const view = quorumView(tenant, observation, now);
  // A member that is unready for a moment, as after a change of leader, is not replaced.
  const lost = view.unhealthy.some((voter) => isDead(healthProblemOf(tenant, voter, observation, now), now));
  if (lost && view.holds && view.downgradeTo !== undefined && tenant.paused === undefined) {
    return step({ kind: 'downgrade', action: 'cancel', version });
  }
  const stopped = preflight(tenant, observation, view) ?? ready();
  if (stopped) return stopped;
  if (membersIn(tenant, 'voting').length !== tenant.spec.members || hasOthers(tenant)) {
    return converge(tenant, observation, now, { ...context, keepOutdated: true });
  }
  if (view.coming.length > 0) {
    return waitSoon('wait-for-ready', `not ready yet: ${describeVoters(view, view.coming)}`);
  }
  const above = view.voters.filter((voter) => minorOf(versionOf(voter) ?? version) !== minorOf(version));
  // A swap whose result was not saved is recorded first. After the last swap etcd ends its downgrade, and by the record
  // alone that looks like a cluster whose version is about to rise.
  const swapped = above.find((voter) => {
    const running = statusOf(voter.name, tenant, observation)?.self?.version;
    return running !== undefined && minorOf(running) === minorOf(version);
  });
  if (swapped) return step({ kind: 'swap-binary', member: swapped.name, version });
  const target = minorZero(version);
  const waiting = above.filter(
    (voter) => statusOf(voter.name, tenant, observation)?.self?.storageVersion !== target,
  );
  if (view.downgradeTo === undefined) {
    const enable = enableDowngrade(above, waiting, view, version);
    if (enable) return enable;
  } else if (waiting.length > 0) {
    return waitSoon(
      'wait-for-storage-version',
      `storage is not at ${target} yet: ${describeVoters(view, waiting)}`,
    );
  }
  const next = nextInTurn(above, view);
  if (next === undefined) return converge(tenant, observation, now, context);
  return (
    nameVoters(tenant, observation, view, leavingDns(tenant, observation, view, next)) ??
    prepareForWork(tenant, observation, now, view, next) ??
    step({ kind: 'swap-binary', member: next.name, version })
  );
}

/**
 * If all voters run the newer minor, etcd's downgrade has to be enabled before the first binary is swapped. Right after
 * an upgrade etcd's cluster version is still the older one, and rises within seconds. Until then there is nothing to
 * enable, and a swapped member would refuse to run once it has risen. While one voter runs the older minor, it cannot
 * rise.
 *
 * @param waiting those of `above` whose storage has the newer version
 */
function enableDowngrade(
  above: readonly Voter[],
  waiting: readonly Voter[],
  view: QuorumView,
  version: string,
): Decision<MembershipStep> | undefined {
  const alone = above.length > 0 && above.length === view.voters.length;
  if (alone && waiting.length < above.length) {
    const rising = above.filter((voter) => !waiting.includes(voter));
    const reason = `the cluster version has not yet risen to the members' version: ${describeVoters(view, rising)}`;
    return waitSoon('wait-for-storage-version', reason);
  }
  return waiting.length > 0 ? step({ kind: 'downgrade', action: 'enable', version }) : undefined;
}

const hasOthers = (tenant: TenantRecord): boolean =>
  Object.values(tenant.members).some((member) => member.state !== 'voting');
