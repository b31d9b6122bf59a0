import type { NannyStatus } from '../../../contracts/wire/admin.ts';
import type { Admission } from './admit.ts';
import type { JoinDeps } from './deps.ts';

/** What is known of the caller's data. `incarnation` is known only from a report. */
export interface Holding {
  readonly hasData: boolean;
  readonly status?: Pick<NannyStatus, 'incarnation' | 'etcd'>;
}

/**
 * Whether a task that no record names is told to stop. The record may be lost or outdated while the task serves clients,
 * so that needs positive evidence: a tombstone, a later incarnation, or a report from etcd that the member was removed.
 */
export async function mustLeave(
  { store, log, metrics }: Pick<JoinDeps, 'store' | 'log' | 'metrics'>,
  { tenantId, memberName }: { readonly tenantId: string; readonly memberName: string },
  { tenant, reason }: Extract<Admission, { kind: 'unknown' }>,
  { hasData, status }: Holding,
): Promise<boolean> {
  if (status?.etcd.state === 'removed') return true;
  const tombstone = tenant === undefined ? await store.getTombstone(tenantId) : undefined;
  const lastEnded = tenant === undefined ? tombstone?.incarnations?.last : tenant.incarnation.number - 1;
  if (!hasData && (tenant ?? tombstone) !== undefined) return true;
  if (status !== undefined && lastEnded !== undefined && status.incarnation <= lastEnded) return true;
  metrics?.fleet({ Blocked: 1 });
  log.warn(`Blocked: ${memberName} keeps running, but ${reason}.`, { tenantId, memberName });
  return false;
}
