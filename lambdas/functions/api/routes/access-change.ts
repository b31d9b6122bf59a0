// What a change of the spec's fields `auth` and `users` needs besides the write of the spec.

import type { SpecInput } from '../../../../contracts/api/requests/spec-input.ts';
import { allKeys, rootUser, type Users } from '../../../../contracts/spec/users.ts';
import type { ApiDeps } from '../../../api-kit/deps.ts';
import type { Context } from '../../../api-kit/endpoint.ts';
import { record, requestReconcile } from '../../../api-kit/operations.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { activityOf } from '../../../engine/activity-of.ts';
import { ended } from '../../../features/1-cluster/operations/ended.ts';
import { withAccessRequested, withOffered, withUsers } from '../../../features/1-cluster/users/changes.ts';
import {
  isWaiting,
  requireApplicable,
  withOperationWaiting,
} from '../../../features/1-cluster/users/routes/changeable.ts';
import { isRemoved, passwordOf, permissionsOf } from '../../../features/1-cluster/users/state.ts';
import { readNewerDescriptor } from '../../../features/2-records/backup/steps/newer-descriptor.ts';
import { lostUntil } from '../../../features/2-records/certificates/routes/list-credentials.ts';
import { clientsOf } from '../../../features/2-records/certificates/sweep.ts';
import type { Operation } from '../../../model/operation.ts';
import type { ClientRecord } from '../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** The clients that can use a tenant while its authentication is off. */
export interface Holders {
  /** The valid certificates, except for those of root. */
  readonly certificates: readonly ClientRecord[];
  /** Until then, certificates that are not on record may be valid. */
  readonly unlistedUntil: string | null;
}

/** @returns undefined unless the request turns authentication on */
export async function holdersFor(deps: ApiDeps, tenant: TenantRecord, { auth }: SpecInput) {
  if (auth !== 'on' || tenant.spec.auth === 'on') return undefined;
  const [clients, unlistedUntil] = await Promise.all([clientsOf(deps, tenant), lostUntil(deps, tenant)]);
  const certificates = clients
    .filter(({ serialNumber }) => !Object.hasOwn(tenant.pki?.revoked?.certificates ?? {}, serialNumber))
    .filter(({ user, commonName }) => user !== rootUser || commonName === false);
  return { certificates, unlistedUntil } satisfies Holders;
}

/** A record that was restored to an earlier time would give etcd its earlier users. @throws ApiError */
export async function requireCurrentRecord(deps: ApiDeps, tenant: TenantRecord): Promise<void> {
  if ((await readNewerDescriptor(deps, tenant)) === undefined) return;
  throw new ApiError(
    'conflict',
    `The record of "${tenant.tenantId}" is older than its copy in the bucket, so its users may be outdated. Repair it first: nanny rebuild ${tenant.tenantId}`,
  );
}

const namesOf = (certificates: readonly ClientRecord[]): string[] =>
  [...new Set(certificates.map(({ user }) => user))].sort();

interface AccessChange {
  readonly before: TenantRecord;
  /** The record with the new spec. */
  readonly after: TenantRecord;
  readonly input: SpecInput;
  readonly holders: Holders | undefined;
  readonly operation: Operation;
}

/** @returns the record to save, and what to add to the description of the change @throws ApiError */
export function withAccessChange({ before, after, input, holders, operation }: AccessChange, now: Date) {
  const noted = withAccessRequested(after, before);
  const isSwitch = holders !== undefined && before.spec.auth === 'off';
  const { tenant, notes } = isSwitch
    ? withHolders(noted, holders, input.users)
    : { tenant: noted, notes: [] };
  requireApplicable(tenant);
  return {
    tenant: operation.kind === 'update' ? withOperationWaiting(tenant, operation, now) : tenant,
    notes,
  };
}

/** Gives each holder of a certificate a user, so that turning authentication on locks none of them out. */
function withHolders(
  tenant: TenantRecord,
  { certificates, unlistedUntil }: Holders,
  stated: Users | undefined,
) {
  const { tenantId, spec, users } = tenant;
  const refusal = (reason: string) =>
    new ApiError('conflict', `Authentication stays off for "${tenantId}": ${reason}`);
  if (activityOf(tenant).name === 'hibernated' && users?.applied === undefined)
    throw refusal(`its etcd may have users of its own. Wake it first: nanny wake ${tenantId} --wait`);

  const missing = certificates.filter(({ user }) => !permissionsOf(tenant, user) && !isRemoved(tenant, user));
  const withLogin = namesOf(
    certificates.filter(
      ({ user, commonName }) => commonName === false && !passwordOf(tenant, user) && !isRemoved(tenant, user),
    ),
  );
  if (withLogin.length > 0) {
    throw refusal(
      `the certificates of ${withLogin.join(', ')} have no common name, so their clients need a password. ` +
        `Give each user its password (nanny user set ${tenantId} <user> --password-file <file>), or revoke its certificates.`,
    );
  }
  const names = namesOf(missing);
  if (stated !== undefined && names.length > 0)
    throw refusal(
      `"users" lacks ${names.join(', ')}, who hold valid certificates. Add them, or revoke those.`,
    );

  const scrapesOnly = (name: string) => missing.every(({ user, noKeys }) => user !== name || noKeys);
  const added = Object.fromEntries(
    names.map((name) => [name, { permissions: scrapesOnly(name) ? {} : allKeys }]),
  );
  const unknown = [
    ...(spec.clientCas.length > 0 ? ['certificates from your own client CAs'] : []),
    ...(unlistedUntil ? [`certificates that the table has lost, valid until ${unlistedUntil}`] : []),
    ...namesOf(certificates.filter(({ user }) => isRemoved(tenant, user))).map(
      (name) => `the removed user ${name}`,
    ),
  ];
  const notes = [
    ...(names.length > 0 ? [`users are created for the certificates of ${names.join(', ')}`] : []),
    ...(unknown.length > 0 ? [`no users are created for ${unknown.join(', and ')}`] : []),
  ];
  return { tenant: names.length > 0 ? withOffered(withUsers(tenant, added), names) : tenant, notes };
}

/** Stores the operation of a change that starts no work on the members. It stays open while it waits for etcd. */
export async function recordUpdate(
  context: Context,
  saved: TenantRecord,
  operation: Operation,
  text: string,
): Promise<Operation> {
  const { deps } = context;
  const waits = isWaiting(saved, operation);
  const stored: Operation = waits
    ? { ...operation, state: 'running', message: text }
    : ended(operation, 'succeeded', text, deps.clock.now());
  await deps.store.putOperation(stored);
  await record(context, stored, 'done', `Spec changed: ${text}`);
  if (waits) await requestReconcile(deps, saved, 'sweep');
  return stored;
}
