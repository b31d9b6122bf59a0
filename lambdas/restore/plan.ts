import type { TenantRecord } from '../core/model/tenant.ts';
import type { Observation } from '../core/observe/observation.ts';
import { blockIfOutdated, waitForTaskList } from '../core/plan/ask.ts';
import { publishRecords } from '../core/plan/dns.ts';
import {
  awaitNext,
  clearLeaving,
  dropNext,
  gather,
  type MembershipContext,
  replaceIncarnation,
  waitLong,
} from '../core/plan/membership/index.ts';
import { planHibernate } from '../core/plan/restore/hibernate.ts';
import { prepareRestore } from '../core/plan/restore/prepare.ts';
import { describeReport, reportOf } from '../core/plan/restore/report.ts';
import { type Decision, step } from '../core/plan/step.ts';
import type { RestoreStep } from '../core/plan/step-sets.ts';

type Place = Pick<MembershipContext, 'zones' | 'taskDefinitions'>;

/** Plans the operations that end an incarnation or begin one: a restore in place, hibernate and wake. */
export function planRestore(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  place: Place,
): Decision<RestoreStep> {
  const { operation, paused } = tenant;
  if (operation === undefined) return { kind: 'done' };
  const inBetween = tenant.incarnation.state !== 'formed';
  if (paused !== undefined && !inBetween && tenant.status.phase !== 'recovering') {
    return waitLong(
      'paused',
      `automation is paused since ${paused.since} by ${paused.by}: ${paused.reason}`,
      300,
    );
  }
  if (inBetween) {
    const clearing = clearLeaving(tenant, observation, now, undefined, 'the abandoned attempt');
    return clearing ?? gather(tenant, observation, now, place.zones);
  }
  switch (operation.kind) {
    case 'hibernate':
      return planHibernate(tenant, observation, now);
    case 'wake':
      return tenant.status.phase === 'hibernated'
        ? replaceIncarnation(tenant, observation, now, tenant.status.source)
        : serve(tenant, observation, 'The cluster is awake.');
    default:
      return planInPlace(tenant, observation, now, place);
  }
}

/**
 * A worker prepares the restored state while the cluster keeps running. The cluster is stopped only once the new tasks
 * are up.
 */
function planInPlace(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  place: Place,
): Decision<RestoreStep> {
  const { restore, operation, incarnation, work } = tenant;
  const { operationId } = operation!;
  if (restore?.operationId !== operationId) return fail('the record does not specify a restore source');
  const { prepared, pin, failed } = restore;
  if (incarnation.number > restore.incarnation) {
    const report = reportOf(restore, now, true);
    return serve(tenant, observation, report ? describeReport(report) : 'Restored.', report);
  }
  if (failed !== undefined) {
    return work?.operationId === operationId
      ? step({ kind: 'end-work', name: work.name, reason: 'the restore has been stopped' })
      : (dropNext(tenant, 'the restore has been stopped') ?? fail(`${failed}; the cluster is unchanged`));
  }
  if (prepared === undefined)
    return prepareRestore(tenant, observation, now, { operationId, pin, zones: place.zones });
  if (work !== undefined) {
    return step({ kind: 'end-work', name: work.name, reason: 'its result is in the bucket' });
  }
  if (restore.fencedAt !== undefined) return replaceIncarnation(tenant, observation, now, prepared.source);
  return (
    blockIfOutdated(tenant, observation) ??
    awaitNext(tenant, observation, now, place) ??
    (observation.allTasks ? step({ kind: 'begin-restore', operationId }) : waitForTaskList(observation))
  );
}

/** After the new incarnation has formed: adds the DNS records, publishes the record and ends the operation. */
function serve(
  tenant: TenantRecord,
  observation: Observation,
  message: string,
  report?: ReturnType<typeof reportOf>,
): Decision<RestoreStep> {
  if (tenant.status.phase !== 'recovering') {
    return step({ kind: 'close-operation', message, ...(report && { report }) });
  }
  // A repair keeps trying Cloud Map, and can replace lost members meanwhile.
  if (observation.unread?.names !== undefined && tenant.remediation === undefined) {
    return step({
      kind: 'begin-remediation',
      what: 'remediate',
      reason: 'the DNS records could not be changed',
    });
  }
  return publishRecords(tenant, observation) ?? step({ kind: 'publish' });
}

const fail = (message: string): Decision<RestoreStep> =>
  step({ kind: 'close-operation', failed: true, message });
