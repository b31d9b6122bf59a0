// Ends the connections that use revoked client certificates. A member refuses new connections as soon as it has the
// revocation list (certificates/sweep.ts). etcd never rechecks open connections, however, so each etcd is restarted once.
// The leader is restarted last, after a leadership transfer. The same restarts end the watches of users that have lost access.

import { hasActivity } from '../../../../engine/activity-of.ts';
import { waitSoon } from '../../../../engine/decide.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { PatchStep } from '../../../../engine/step-sets.ts';
import { membersIn } from '../../../../model/members.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { waitForDns } from '../../../1-cluster/dns/plan/records.ts';
import { beginOperation, endOperation } from '../../../1-cluster/operations/plan.ts';
import { describeVoters, quorumView, type Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { membersWithOpenWatches } from '../../../1-cluster/users/watches.ts';
import { revocationEnforcementOf } from '../../../2-records/certificates/observe.ts';
import type { MembershipContext } from '../../membership/plan/choose.ts';
import { converge, preflight } from '../../membership/plan/converge.ts';
import { nameVoters, type QuorumView } from '../../membership/plan/index.ts';
import { leavesDnsForWork, nextInTurn, prepareForWork } from '../../membership/plan/out-of-service.ts';
import { waitUntilFinal } from '../../membership/plan/record-waits.ts';
import { despitePause } from './rotate-ca.ts';

export function revoke(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
): Decision<PatchStep> {
  if (hasActivity(tenant, 'hibernated')) {
    const message =
      'Done: no member is running. The cluster will refuse the revoked certificates when it wakes up.';
    return waitUntilSaved(tenant, observation, now) ?? step({ kind: 'close-operation', message });
  }
  if (tenant.operation?.cancelled !== undefined) return endOperation(tenant);
  const view = quorumView(tenant, observation, now);
  const watched = membersWithOpenWatches(tenant);
  const toRestart = view.voters.filter(
    (voter) => watched.includes(voter.name) || mayServeRevoked(voter, tenant, observation),
  );
  // A learner serves reads too. It restarts once it votes.
  const learners = membersIn(tenant, 'learner').map(({ name }) => name);
  if (toRestart.length === 0 && learners.length === 0 && view.healthy.length === view.voters.length) {
    return (
      restoreRecords(tenant, observation, view) ??
      waitUntilSaved(tenant, observation, now) ??
      endOperation(
        tenant,
        tenant.pki?.revoked === undefined
          ? 'Done: the watches of users that have lost access are closed.'
          : 'Done: every member refuses the revoked certificates, and existing connections that used them are closed.',
      )
    );
  }

  const voter = nextInTurn(toRestart, view);
  const obstacle =
    tenant.paused === undefined
      ? (preflight(tenant, observation, now, view) ??
        beginOperation(tenant) ??
        converge(tenant, observation, now, { ...context, keepOutdated: true }, voter))
      : despitePause(tenant, observation, now, view);
  if (obstacle) return obstacle;
  if (view.coming.length > 0) {
    return waitSoon('wait-for-ready', `not ready yet: ${describeVoters(view, view.coming)}`);
  }
  if (voter === undefined) return waitSoon('wait-for-learner', `not a voter yet: ${learners.join(', ')}`, 30);
  return (
    prepareForWork(tenant, observation, now, view, voter) ??
    step({ kind: 'end-connections', member: voter.name })
  );
}

function mayServeRevoked({ name }: Voter, tenant: TenantRecord, observation: Observation): boolean {
  const status = statusOf(name, tenant, observation);
  return status === undefined || revocationEnforcementOf(tenant, status) !== 'all';
}

/** The last member may have left DNS for its restart. */
const restoreRecords = (tenant: TenantRecord, observation: Observation, view: QuorumView) =>
  leavesDnsForWork(tenant)
    ? (nameVoters(tenant, observation, view) ?? waitForDns(tenant, observation))
    : undefined;

/** Success is reported only when a restore of the table can no longer undo the revocation. */
const waitUntilSaved = (tenant: TenantRecord, observation: Observation, now: Date) =>
  tenant.operation?.cancelled === undefined
    ? waitUntilFinal(tenant, observation, now, {
        what: 'the revocation',
        since: tenant.pki?.revoked?.since ?? tenant.operation?.since,
      })
    : undefined;
