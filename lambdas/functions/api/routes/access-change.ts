// What a change of the spec's fields `auth` and `users` needs besides the write of the spec.

import { listed } from '../../../../contracts/api/amounts.ts';
import { changedFields, type SpecInput } from '../../../../contracts/api/requests/spec-input.ts';
import { rootHoldersText } from '../../../../contracts/api/wording/users.ts';
import { accessFields } from '../../../../contracts/spec/access-fields.ts';
import type { FieldName } from '../../../../contracts/spec/spec.ts';
import { allKeys, rootUser, type Users } from '../../../../contracts/spec/users.ts';
import type { ApiDeps } from '../../../api-kit/deps.ts';
import type { Context } from '../../../api-kit/endpoint.ts';
import { record, requestReconcile } from '../../../api-kit/operations.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { activityOf } from '../../../engine/activity-of.ts';
import { wantedSpec } from '../../../features/1-cluster/operations/deferred.ts';
import { ended } from '../../../features/1-cluster/operations/ended.ts';
import { withAccessRequested, withUsers } from '../../../features/1-cluster/users/changes.ts';
import {
  adoptedUsers,
  declaredUsers,
  usersAfter,
  withDeclared,
} from '../../../features/1-cluster/users/declared.ts';
import {
  isWaiting,
  requireApplicable,
  withOperationWaiting,
} from '../../../features/1-cluster/users/routes/changeable.ts';
import { restrictsAny } from '../../../features/1-cluster/users/routes/new-user.ts';
import { isRemoved, passwordOf } from '../../../features/1-cluster/users/state.ts';
import { stateOf } from '../../../features/1-cluster/users/states.ts';
import { readNewerDescriptor } from '../../../features/2-records/backup/steps/newer-descriptor.ts';
import { lostUntil } from '../../../features/2-records/certificates/routes/list-credentials.ts';
import { clientsOf } from '../../../features/2-records/certificates/sweep.ts';
import type { Operation } from '../../../model/operation.ts';
import type { ClientRecord } from '../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

export const givesAccess = (name: string): boolean => name in accessFields;

/** A whole declaration without `users` lists no user. */
export const withOmittedUsers = (input: SpecInput, tenant: TenantRecord): SpecInput =>
  input.users === undefined && declaredUsers(tenant).length > 0 ? { ...input, users: {} } : input;

/** In a request, `users` has only the declared users. In the spec, it has the others too. */
export const withAllUsers = (input: SpecInput, tenant: TenantRecord): SpecInput =>
  input.users === undefined ? input : { ...input, users: usersAfter(tenant, input.users) };

/** The fields that a request changes. Declaring an existing user changes `users`, even with the same permissions. */
export function fieldsChangedBy(input: SpecInput, tenant: TenantRecord): FieldName[] {
  const names = changedFields(withAllUsers(input, tenant), wantedSpec(tenant));
  const adopts = adoptedUsers(tenant, Object.keys(input.users ?? {})).length > 0;
  return adopts && !names.includes('users') ? [...names, 'users'] : names;
}

/** The clients that can use a tenant while its authentication is off. */
export interface Holders {
  /** The valid certificates, except for those of root. */
  readonly certificates: readonly ClientRecord[];
  /** The valid certificates of root. */
  readonly administrators: readonly ClientRecord[];
  /** Until then, certificates that are not on record may be valid. */
  readonly unlistedUntil: string | null;
}

/** @returns undefined unless the request turns authentication on */
export async function holdersFor(deps: ApiDeps, tenant: TenantRecord, { auth }: SpecInput) {
  if (auth !== 'on' || tenant.spec.auth === 'on') return undefined;
  const [clients, unlistedUntil] = await Promise.all([clientsOf(deps, tenant), lostUntil(deps, tenant)]);
  const valid = clients.filter(
    ({ serialNumber }) => !Object.hasOwn(tenant.pki?.revoked?.certificates ?? {}, serialNumber),
  );
  const isOfRoot = ({ user, commonName }: ClientRecord) => user === rootUser && commonName !== false;
  const certificates = valid.filter((each) => !isOfRoot(each));
  return { certificates, administrators: valid.filter(isOfRoot), unlistedUntil } satisfies Holders;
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
  /** The fields that the request sets. */
  readonly names: readonly FieldName[];
  readonly holders: Holders | undefined;
  readonly operation: Operation;
}

/** @returns the record to save, and what to add to the description of the change @throws ApiError */
export function withAccessChange(
  { before, after, input, names, holders, operation }: AccessChange,
  now: Date,
) {
  const requested = withAccessRequested(after, before, { auth: names.includes('auth') });
  const noted = input.users === undefined ? requested : withDeclared(requested, input.users);
  const adopted = adoptedUsers(before, Object.keys(input.users ?? {}));
  const isSwitch = holders !== undefined && before.spec.auth === 'off';
  const { tenant, notes } = isSwitch
    ? withHolders(noted, holders, input.users)
    : { tenant: noted, notes: [] };
  requireApplicable(tenant);
  return {
    tenant: operation.kind === 'update' ? withOperationWaiting(tenant, operation, now) : tenant,
    notes: [...(adopted.length > 0 ? [`now declared: ${listed(adopted)}`] : []), ...notes],
  };
}

/** Gives each holder of a certificate a user, so that turning authentication on locks none of them out. */
function withHolders(
  tenant: TenantRecord,
  { certificates, administrators, unlistedUntil }: Holders,
  stated: Users | undefined,
) {
  const { tenantId, spec, users } = tenant;
  const refusal = (reason: string, code: 'conflict' | 'invalid-request' = 'conflict') =>
    new ApiError(code, `Authentication stays off for "${tenantId}": ${reason}`);
  if (activityOf(tenant).name === 'hibernated' && users?.applied === undefined)
    throw refusal(`its etcd may have users of its own. Wake it first: nanny wake ${tenantId} --wait`);

  const missing = certificates.filter(({ user }) => stateOf(tenant, user) === 'unknown');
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
  if (restrictsAny(stated ?? {}) && names.length > 0)
    throw refusal(
      `"users" lacks ${names.join(', ')}, who hold valid certificates. Add them, or revoke those.`,
      'invalid-request',
    );

  const scrapesOnly = (name: string) => missing.every(({ user, noKeys }) => user !== name || noKeys);
  const added = Object.fromEntries(
    names.map((name) => [name, { permissions: scrapesOnly(name) ? {} : allKeys, isOffer: true }]),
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
    ...(administrators.length > 0 ? [rootHoldersText(administrators)] : []),
  ];
  return { tenant: names.length > 0 ? withUsers(tenant, added) : tenant, notes };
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
