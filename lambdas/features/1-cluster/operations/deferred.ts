import type { OperationKind } from '../../../../contracts/api/operation-kinds.ts';
import { minorOf } from '../../../../contracts/etcd/versions.ts';
import { compareVersions } from '../../../../contracts/lib/version-order.ts';
import type { TenantSpec, Wanted } from '../../../../contracts/spec/spec.ts';
import { isIdle } from '../../../engine/activity-of.ts';
import { hasChangeBegun } from '../../../engine/phase.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { windowOpens } from './window.ts';

/**
 * Only one operation at a time changes the cluster, because two membership changes could undo each other. That is the
 * record's `operation`. Other requested operations are deferred and block nothing. They either wait for the maintenance
 * window, which can take days, or run concurrently because they change nothing (backups and drills).
 *
 * There is no general queue, because a queued operation would run on a cluster that its caller has not seen.
 */
export type Deferred = NonNullable<TenantRecord['deferred']>[number];

/** Operations that the backup function runs concurrently with everything else. */
const changesNothing: readonly OperationKind[] = ['backup', 'drill'];
/** Operations that wait for the maintenance window, if the tenant has one. */
const heedsWindow: readonly OperationKind[] = ['resize', 'patch', 'rotate-ca'];

/** Work towards the spec, which can continue on any cluster of the tenant. */
export const resumable: readonly OperationKind[] = [
  'scale',
  'resize',
  'patch',
  'rotate-ca',
  'withdraw',
  'replace',
];

/** Whether the operation changes nothing, and so runs without the lease (lock) on the tenant. */
export const needsNoLease = ({ kind }: { readonly kind: OperationKind }): boolean =>
  changesNothing.includes(kind);

export const deferredOf = ({ deferred }: TenantRecord, kind: OperationKind): Deferred | undefined =>
  deferred?.find((entry) => entry.kind === kind);

/** The operation that the backup function works on now. A backup goes first, because a drill needs one. */
export const backupOperationOf = (tenant: TenantRecord): Deferred | undefined =>
  deferredOf(tenant, 'backup') ?? deferredOf(tenant, 'drill');

/** The operation to show first: one that changes the cluster, then one that waits to do so, then any other. */
export const shownOf = ({ operation, deferred }: TenantRecord): Deferred | undefined =>
  operation ?? deferred?.find((entry) => !needsNoLease(entry)) ?? deferred?.[0];

export function withDeferred(
  { deferred: _deferred, ...tenant }: TenantRecord,
  deferred: readonly Deferred[],
): TenantRecord {
  return deferred.length === 0 ? tenant : { ...tenant, deferred: [...deferred] };
}

export const addDeferred = (tenant: TenantRecord, entry: Deferred): TenantRecord =>
  withDeferred(tenant, [...(tenant.deferred ?? []), entry]);

/** Returns the same record if the operation is not among the deferred ones. */
export function withoutDeferred(tenant: TenantRecord, operationId: string | undefined): TenantRecord {
  const left = tenant.deferred?.filter((entry) => entry.operationId !== operationId);
  return left === undefined || left.length === tenant.deferred!.length ? tenant : withDeferred(tenant, left);
}

/** The spec after all deferred operations have been applied. */
export const wantedSpec = ({ spec, deferred = [] }: Pick<TenantRecord, 'spec' | 'deferred'>): TenantSpec =>
  Object.assign({ ...spec }, ...deferred.map(({ wanted }) => wanted));

/**
 * The spec for a clone, a failover or the restore of a deleted tenant. It includes the deferred changes, because users
 * see those in the spec. A deferred downgrade is left out, because an older minor version cannot read the data.
 */
export function specForCopy(tenant: Pick<TenantRecord, 'spec' | 'deferred'>): TenantSpec {
  const [wanted, { version }] = [wantedSpec(tenant), tenant.spec];
  const isDowngrade =
    minorOf(wanted.version) !== minorOf(version) && compareVersions(wanted.version, version) < 0;
  return isDowngrade ? { ...wanted, version } : wanted;
}

const without = (fields: Wanted, names: readonly string[]): Wanted =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));

/** Drops these fields from waiting requests, because a newer request or a repair has set them. */
export const withoutWanted = (tenant: TenantRecord, names: readonly string[]): TenantRecord =>
  withDeferred(
    tenant,
    (tenant.deferred ?? []).map((entry) =>
      entry.wanted === undefined ? entry : { ...entry, wanted: without(entry.wanted, names) },
    ),
  );

/**
 * Protects fields of the spec that a repair has set. They are dropped from the values that deferred operations will set
 * (`wanted`), and from those that a cancellation of the current operation would restore (`before`).
 */
export function withFixed(tenant: TenantRecord, names: readonly string[]): TenantRecord {
  const { operation } = tenant;
  const next = withoutWanted(tenant, names);
  return operation?.before === undefined
    ? next
    : { ...next, operation: { ...operation, before: without(operation.before, names) } };
}

/** The spec's values of these fields. */
export const valuesOf = (spec: TenantSpec, fields: Wanted): Wanted =>
  Object.fromEntries(Object.keys(fields).map((name) => [name, spec[name as keyof Wanted]]));

/**
 * Defers the current operation. If it has not begun, its spec change is reverted until it starts. Otherwise a scale, a
 * repair or a restore in the meantime would apply that change too early.
 */
export function deferCurrent(tenant: TenantRecord): TenantRecord {
  const { operation, ...rest } = tenant;
  if (operation === undefined) return tenant;
  const { before, ...entry } = operation;
  if (operation.begun || before === undefined) return addDeferred(rest, operation);
  const wanted = valuesOf(tenant.spec, before);
  return addDeferred({ ...rest, spec: { ...tenant.spec, ...before } }, { ...entry, wanted });
}

/** When the maintenance window that this operation waits for opens; undefined if it need not wait. */
export function opensFor(
  { spec, pki }: TenantRecord,
  { kind, begun, ignoresWindow }: Deferred,
  now: Date,
): Date | undefined {
  const isUrgent = ignoresWindow || (kind === 'rotate-ca' && pki?.rollover?.immediately === true);
  if (begun || isUrgent || !heedsWindow.includes(kind)) return undefined;
  return windowOpens(spec.maintenanceWindow, now);
}

/** When the maintenance window that the current operation waits for opens; undefined if it need not wait. */
export const waitsUntil = (tenant: TenantRecord, now: Date): Date | undefined =>
  tenant.operation === undefined || hasChangeBegun(tenant)
    ? undefined
    : opensFor(tenant, tenant.operation, now);

/** Defers the operation if it has to wait for the maintenance window. */
export const settled = (tenant: TenantRecord, now: Date): TenantRecord =>
  waitsUntil(tenant, now) === undefined ? tenant : deferCurrent(tenant);

/** The deferred operation that starts next once the cluster is free, and its earliest start. */
function nextUp(
  tenant: TenantRecord,
  now: Date,
): { readonly entry: Deferred; readonly at: Date } | undefined {
  const waiting = tenant.deferred?.filter((entry) => !needsNoLease(entry)) ?? [];
  const entry =
    waiting.find(({ begun }) => begun) ?? waiting.find(({ ignoresWindow }) => ignoresWindow) ?? waiting[0];
  if (entry === undefined) return undefined;
  return { entry, at: opensFor(tenant, entry, now) ?? now };
}

/** When the next deferred operation may start, in milliseconds since 1970. */
export const nextUpAt = (tenant: TenantRecord, now: Date): number =>
  (isIdle(tenant) ? nextUp(tenant, now)?.at.getTime() : undefined) ?? Number.POSITIVE_INFINITY;

/** Makes the next deferred operation the current one; undefined if none may start yet. */
export function takeUp(tenant: TenantRecord, now: Date): TenantRecord | undefined {
  if (!isIdle(tenant)) return undefined;
  const next = nextUp(tenant, now);
  if (next === undefined || next.at > now) return undefined;
  const { wanted, ...entry } = next.entry;
  const taken = {
    ...withoutDeferred(tenant, entry.operationId),
    operation: { ...entry, since: now.toISOString() },
  };
  // The reverse of `deferCurrent`: the wanted values enter the spec, and the former ones are kept for a cancellation.
  if (wanted === undefined) return taken;
  return {
    ...taken,
    operation: { ...taken.operation, before: valuesOf(tenant.spec, wanted) },
    spec: { ...tenant.spec, ...wanted },
    generation: tenant.generation + 1,
  };
}
