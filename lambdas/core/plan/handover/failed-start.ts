import { handoverOf, withSaved, withSetAside } from '../../model/handover.ts';
import type { TenantRecord } from '../../model/tenant.ts';

/** Names, ids, times and paths differ from one attempt to the next. */
const essenceOf = (problem: string): string => problem.replaceAll(/\S*[\d/]\S*/g, '');

/**
 * Notes that etcd could not start from the handover's source. After two such failures for the same reason the source is
 * set aside, and the handover verifies the next best one against the revision of this one.
 */
export function withFailedStart(tenant: TenantRecord, problem: string, now: Date): TenantRecord {
  const found = handoverOf(tenant);
  if (found?.stage.name !== 'start' || found.stage.source === undefined) return tenant;
  const { source, failure } = found.stage;
  if (failure === undefined || essenceOf(failure) !== essenceOf(problem))
    return { ...tenant, handover: { ...found, stage: { ...found.stage, failure: problem } } };
  const { listing: _listing, ...before } = found;
  const from = found.cause === 'restore' ? tenant.restore!.pin.backupId : source.key;
  const known = found.saved?.some((each) => each.source.key === source.key)
    ? before
    : withSaved(before, { source, from });
  const handover = withSetAside(known, { what: source.key, problem, generation: tenant.generation });
  const stage = { name: 'verify' as const, since: now.toISOString() };
  return { ...tenant, handover: { ...handover, stage, bound: found.bound ?? source.revision } };
}
