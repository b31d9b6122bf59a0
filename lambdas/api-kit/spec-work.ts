import type { Backup } from '../../contracts/api/backups/backup.ts';
import type { OperationKind } from '../../contracts/api/operation-kinds.ts';
import { minorOf } from '../../contracts/etcd/versions.ts';
import { type FieldName, specFields } from '../../contracts/spec/spec.ts';
import { detailsOf } from '../engine/activity-of.ts';
import { versionGate } from '../features/1-cluster/versions/gate.ts';
import { isTooNew, versionChange, versionOf } from '../features/1-cluster/versions/version-rules.ts';
import { membersIn } from '../model/members.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { ApiError } from './problem.ts';

export type WorkKind = Extract<OperationKind, 'scale' | 'resize' | 'patch'>;

/**
 * The operation that these fields require, or undefined for none. Members and size change together in one resize,
 * because the same plan adds and replaces members. A version changes alone, so that a step that may need a rollback is
 * never mixed with another change.
 * @throws ApiError `one-at-a-time`
 */
export function workFor(changed: readonly FieldName[]): WorkKind | undefined {
  const kinds = new Set(changed.map((name) => specFields[name].change).filter((kind) => kind !== 'update'));
  if (kinds.has('patch') && kinds.size > 1) {
    const others = changed.filter((name) => !['update', 'patch'].includes(specFields[name].change));
    throw new ApiError(
      'one-at-a-time',
      `A version change needs a separate operation. Send version alone, wait for its operation, then send ${others.join(', ')} ` +
        '(or the other way round).',
    );
  }
  const order: readonly WorkKind[] = ['patch', 'resize', 'scale'];
  return order.find((kind) => kinds.has(kind));
}

/**
 * A running scale or resize is driven only by the spec, so it accepts further changes of the same kind. Otherwise a
 * request that cannot be met, for example for lack of capacity, could not be reverted.
 */
export const joinsRunningOperation = (tenant: TenantRecord, work: OperationKind): boolean =>
  work !== 'patch' && tenant.operation?.kind === work && tenant.operation.cancelled === undefined;

/** Versions that the voting members run now. */
function runningVersions(tenant: TenantRecord): string[] {
  const running = membersIn(tenant, 'voting').flatMap((member) => versionOf(member) ?? []);
  return running.length === 0 ? [tenant.spec.version] : running;
}

/**
 * Checks a change of version by the rules of the patch plan, before anything is written.
 * @throws ApiError `version-refused`, `members-unhealthy`
 */
export function requireVersionStep(tenant: TenantRecord, wanted: string): void {
  const running = runningVersions(tenant);
  const change = versionChange(running, wanted, versionGate);
  if (change.kind === 'refused') {
    throw new ApiError(
      'version-refused',
      `Tenant "${tenant.tenantId}" cannot be changed to ${wanted}: ${change.reason}.`,
    );
  }
  if (change.kind !== 'minor-up' && change.kind !== 'minor-down') return;
  const unhealthy = membersIn(tenant, 'voting').filter((member) => member.seen?.healthy === false);
  if (unhealthy.length === 0 && tenant.remediation === undefined) return;
  const who = unhealthy
    .map(({ name, seen }) => `${name}${seen?.problem ? ` (${seen.problem})` : ''}`)
    .join(', ');
  throw new ApiError(
    'members-unhealthy',
    `Changing the minor version (${minorOf(wanted)}) needs every member healthy, and ` +
      `${who === '' ? 'the tenant is being repaired' : `these are not: ${who}`}. ` +
      'Repair is automatic. Try again when all members are healthy.',
  );
}

/**
 * Only a running cluster can convert its data to a lower minor version.
 * @throws ApiError `version-refused` if a hibernated tenant could not wake with this version
 */
export function requireWakeable(tenant: TenantRecord, wanted: string, backups: readonly Backup[]): void {
  const { tenantId, spec } = tenant;
  const source = detailsOf(tenant, 'hibernated')?.source;
  const writer = backups.find(({ key }) => key === source?.key)?.etcdVersion ?? spec.version;
  if (source === undefined || !isTooNew(writer, wanted)) return;
  throw new ApiError(
    'version-refused',
    `Tenant "${tenantId}" is hibernated with data of etcd ${writer}, which ${wanted} cannot open. Wake it first (nanny wake ${tenantId} --wait), and then change its version.`,
  );
}
