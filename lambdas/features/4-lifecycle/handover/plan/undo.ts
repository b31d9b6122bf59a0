import { waitSoon } from '../../../../engine/decide.ts';
import { step } from '../../../../engine/step.ts';
import { membersIn } from '../../../../model/members.ts';
import { isPublished } from '../../../1-cluster/dns/dns-records.ts';
import { addRecords, waitForDns } from '../../../1-cluster/dns/plan/records.ts';
import { alarmRaised } from '../../../1-cluster/health/conditions/ready.ts';
import { describeUnchanged, readyOf } from '../../../1-cluster/health/outage.ts';
import { quorumLoss } from '../../../1-cluster/quorum/health-problem.ts';
import { dropNext } from './next-members.ts';
import { unseal } from './seal.ts';
import { endWork, type Next, type Situation } from './situation.ts';

/** Cancels a handover: restarts the old members' etcd, and drops the worker and the tasks of the next cluster. */
export function undo(situation: Situation, reason: string): Next {
  const { tenant, observation, now, handover } = situation;
  return (
    unseal(tenant, observation, now) ??
    endWork(situation, reason) ??
    dropNext(tenant, reason) ??
    (handover.cause === 'recover'
      ? step({ kind: 'end-recovery', reason })
      : (resumeService(situation) ?? endAttempt(situation, reason)))
  );
}

/** The operation fails, unless it is a deletion, which tries again after a repair. */
const endAttempt = ({ tenant }: Situation, reason: string): Next =>
  tenant.operation?.kind === 'delete'
    ? step({ kind: 'end-handover', reason })
    : step({ kind: 'close-operation', failed: true, message: describeUnchanged(tenant, reason) });

/** After this time the operation ends, and a repair does what is left. */
const resumeLimitMs = 30_000;

/** Puts back the DNS records that the operation has removed, and waits until clients can use the cluster again. */
function resumeService(situation: Situation): Next | undefined {
  const { tenant, observation, now, handover } = situation;
  const isOverdue = now.getTime() - Date.parse(handover.stage.since) > resumeLimitMs;
  // A paused tenant gets no repairs, so it must not be left without DNS records.
  const wouldStayUnreachable = tenant.paused !== undefined && !isPublished(tenant);
  if (isOverdue && !wouldStayUnreachable) return undefined;
  const voters = membersIn(tenant, 'voting').filter(({ name }) => observation.nannies[name]?.reachable);
  return (
    addRecords(tenant, observation, voters) ??
    waitForDns(tenant, observation) ??
    (isOverdue ? undefined : awaitReady(situation))
  );
}

/** Waits for the condition Ready, unless an etcd alarm or a lost quorum keeps it false, which waiting does not change. */
function awaitReady({ tenant, observation, now }: Situation): Next | undefined {
  const ready = readyOf(tenant);
  if (ready?.status !== 'False') return undefined;
  const isTransient = ready.reason !== alarmRaised && !quorumLoss(tenant, observation, now);
  return isTransient ? waitSoon('wait-for-ready', ready.message, 2) : undefined;
}
