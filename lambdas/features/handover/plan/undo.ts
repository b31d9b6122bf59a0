import { waitSoon } from '../../../engine/decide.ts';
import { step } from '../../../engine/step.ts';
import { membersIn } from '../../../model/members.ts';
import { isPublished } from '../../dns/dns-records.ts';
import { addRecords, waitForDns } from '../../dns/plan/records.ts';
import { alarmRaised } from '../../health/conditions/ready.ts';
import { describeUnchanged, readyOf } from '../../health/outage.ts';
import { quorumLoss } from '../../quorum/health-problem.ts';
import { dropNext } from './next-members.ts';
import { unseal } from './seal.ts';
import { endWork, type Next, type Situation } from './situation.ts';

/** Puts back what a handover has taken away, so that the old cluster continues. */
export function undo(situation: Situation, reason: string): Next {
  const { tenant, observation, now, handover } = situation;
  return (
    unseal(tenant, observation, now) ??
    endWork(situation, reason) ??
    dropNext(tenant, reason) ??
    (handover.cause === 'recover'
      ? step({ kind: 'end-recovery', reason })
      : (resumeService(situation) ??
        step({ kind: 'close-operation', failed: true, message: describeUnchanged(tenant, reason) })))
  );
}

/** After this time a repair does what is left. */
const resumeMs = 30_000;

/** Puts back the DNS records that the operation has removed, and waits until clients can use the cluster again. */
function resumeService({ tenant, observation, now, handover }: Situation): Next | undefined {
  const isLate = now.getTime() - Date.parse(handover.stage.since) > resumeMs;
  // A pause holds every repair.
  if (isLate && (tenant.paused === undefined || isPublished(tenant))) return undefined;
  const voters = membersIn(tenant, 'voting').filter(({ name }) => observation.nannies[name]?.reachable);
  const { status, reason, message } = readyOf(tenant) ?? {};
  const mayPass = status === 'False' && reason !== alarmRaised && !quorumLoss(tenant, observation, now);
  return (
    addRecords(tenant, observation, voters) ??
    waitForDns(tenant, observation) ??
    (mayPass && !isLate ? waitSoon('wait-for-ready', message!, 2) : undefined)
  );
}
