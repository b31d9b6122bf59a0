import { activityOf, detailsOf } from '../engine/activity-of.ts';
import { dispatch } from '../engine/dispatch.ts';
import { isAnswering } from '../features/2-records/restore-source/plan/delivery.ts';
import { type LiveRevision, originOf } from '../model/record/restore-source.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { ApiDeps } from './deps.ts';
import { cellOf } from './tenant-access.ts';

/** If the members were observed within this time, no new reconcile is requested. */
const freshMs = 10_000;
/** A reconcile takes one to two seconds, and the response must be sent within the function's 15 s timeout. */
const polls = 20;
const pollMs = 250;

/**
 * Finds the cluster's newest revision. The API cannot reach members, so it asks the sweep for a reconcile, which
 * writes its observation to the record.
 * @param notBeforeMs observations before this time are ignored
 * @returns the updated record
 */
export async function probeLiving(
  deps: Pick<ApiDeps, 'store' | 'clock' | 'dispatcherOf' | 'cells'>,
  tenant: TenantRecord,
  notBeforeMs = 0,
): Promise<{ readonly tenant: TenantRecord; readonly living?: LiveRevision }> {
  const { store, clock } = deps;
  const hibernation = detailsOf(tenant, 'hibernated');
  // The hibernation snapshot has every write.
  if (hibernation !== undefined)
    return {
      tenant,
      living: { revision: hibernation.source.revision, at: hibernation.since, answered: true },
    };
  if (!activityOf(tenant).isObserved) return { tenant, ...livingOf(tenant, false) };
  const asked = clock.now().getTime();
  const isFresh = ({ health }: TenantRecord): boolean => {
    const seenAt = Date.parse(health?.seenAt ?? '');
    return asked - seenAt < freshMs && seenAt >= notBeforeMs;
  };
  if (isFresh(tenant)) return { tenant, ...livingOf(tenant, isAnswering(tenant)) };
  const dispatcher = deps.dispatcherOf(cellOf(deps, tenant));
  await dispatch({ dispatcher }, tenant, clock.now(), { kind: 'wanted', controller: 'sweep' });
  let newest = tenant;
  for (let n = 0; n < polls && !isFresh(newest); n++) {
    await clock.sleep(pollMs);
    newest = (await store.get(tenant.tenantId)) ?? newest;
  }
  return { tenant: newest, ...livingOf(newest, isFresh(newest) && isAnswering(newest)) };
}

function livingOf(tenant: TenantRecord, answered: boolean): { readonly living?: LiveRevision } {
  const [at, origin] = [tenant.health?.seenAt, originOf(tenant)];
  return at === undefined
    ? {}
    : { living: { revision: tenant.highestRevision, ...(origin && { origin }), at, answered } };
}
