import { membersIn } from '../../model/members.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { type Observation, taskState } from '../../observe/observation.ts';
import { blockIfOutdated, waitForSources } from '../ask.ts';
import { backoffWait } from '../backoff.ts';
import { backedUp } from '../backup/backed-up.ts';
import { removeAllRecords } from '../dns.ts';
import { fence, quorumView, statusOf, waitSoon } from '../membership/index.ts';
import { type Decision, step } from '../step.ts';
import type { RestoreStep } from '../step-sets.ts';
import { hibernationOf } from './source.ts';

/** If the last snapshot keeps failing for this long, the hibernation is abandoned and the cluster is repaired. */
const giveUpMs = 4 * 60_000;

/**
 * Hibernates a cluster. First the DNS records are removed, so that clients leave. Then all members but one are stopped,
 * so that no more writes are possible. The last member's snapshot therefore holds every acknowledged write. Finally
 * that member is stopped too.
 */
export function planHibernate(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Decision<RestoreStep> {
  const { status, work, operation } = tenant;
  if (status.phase === 'hibernated') {
    const { revision, bytes } = status.source;
    const message = `Hibernated at revision ${revision}; ${bytes} bytes are stored. No member is running.`;
    return step({ kind: 'close-operation', message });
  }
  if (work !== undefined) {
    return step({ kind: 'end-work', name: work.name, reason: 'the cluster is hibernating' });
  }
  const hibernation = hibernationOf(tenant);
  if (hibernation === undefined) return begin(tenant, observation, now);
  const { source, member: last } = hibernation;
  if (source !== undefined) {
    return (
      waitForSources(observation) ??
      fence(tenant, observation, now, { reason: 'the cluster is hibernated and its data is saved' }) ??
      step({ kind: 'hibernate', operationId: operation!.operationId })
    );
  }
  const lost = tenant.members[last];
  const task = lost && taskState(lost, observation, now);
  if (lost?.state !== 'voting' || task === 'stopped' || task === 'stopping') {
    const message = `${last}, which was to take the last snapshot, is gone; the cluster is repaired instead`;
    return step({ kind: 'close-operation', failed: true, message });
  }
  const { backoff } = tenant;
  if (backoff?.duty === 'restore' && now.getTime() - Date.parse(backoff.since ?? backoff.until) > giveUpMs) {
    return step({
      kind: 'close-operation',
      failed: true,
      message: `${backoff.reason}; the cluster is repaired instead`,
    });
  }
  return (
    waitForSources(observation) ??
    removeAllRecords(tenant, observation) ??
    fence(tenant, observation, now, { reason: 'the cluster is hibernating', stay: [lost] }) ??
    backoffWait(tenant, now) ??
    step({ kind: 'save-last', member: last })
  );
}

/** The leader takes the snapshot, because it has every write. Only a healthy cluster is hibernated. */
function begin(tenant: TenantRecord, observation: Observation, now: Date): Decision<RestoreStep> {
  const view = quorumView(tenant, observation, now);
  const { leader } = view;
  const whole = membersIn(tenant, 'voting').length === Object.keys(tenant.members).length;
  if (!view.holds || view.ambiguous || leader === undefined || !whole) {
    return waitSoon('wait-for-voters', 'the leader is not known, or a member is still joining', 5);
  }
  // The backup shows that S3 works and holds the data before any member is stopped.
  const first =
    blockIfOutdated(tenant, observation) ??
    waitForSources(observation) ??
    backedUp(tenant, now, 'hibernation');
  if (first) return first;
  const { revision = 0 } = statusOf(leader.name, tenant, observation)?.self ?? {};
  return revision < tenant.highestRevision
    ? waitSoon('wait-for-voters', `${leader.name} is behind the highest revision that was seen`, 5)
    : step({ kind: 'begin-hibernate', member: leader.name });
}
