// The etcd user of the client whose credentials are in the secret.

import { hash } from 'bcryptjs';
import * as z from 'zod';
import type { ApiClient } from '../../../client/api/client.ts';
import { allKeys, permissionsSchema, rootUser } from '../../../contracts/spec/users.ts';
import type { WantedCredentials } from './request.ts';

/** The fields of a tenant's spec that decide access. */
export const accessSchema = z.object({
  auth: z.string(),
  users: z.record(z.string(), permissionsSchema.loose()),
});
export type AccessSpec = z.infer<typeof accessSchema>;

/** The part of the secret that names its client. */
type Held = { readonly tenantId: string; readonly user: string } | undefined;

const heldUser = ({ TenantId }: WantedCredentials, held: Held): string | undefined =>
  held?.tenantId === TenantId ? held.user : undefined;

/** A template that names no user never changes the user of a running client. */
export const userOf = (wanted: WantedCredentials, held: Held): string =>
  wanted.User ?? heldUser(wanted, held) ?? 'client';

export const isFirstCertificate = (wanted: WantedCredentials, held: Held): boolean =>
  userOf(wanted, held) !== heldUser(wanted, held);

/**
 * Adds the client's user to the stated users, with the permissions that it has. If the template changes the user, the
 * previous one stays for this deploy too, because clients still have its certificate.
 */
export function withOwnUser(
  spec: Readonly<Record<string, unknown>>,
  current: AccessSpec | undefined,
  wanted: WantedCredentials,
  held: Held,
): Readonly<Record<string, unknown>> {
  if (spec.users === undefined) return spec;
  const users = current?.users ?? {};
  // The API refuses a switch that leaves a certificate without a user. A password must be set before it, too.
  const needsUser = spec.auth === 'on' && current?.auth === 'off' && wanted.CommonName;
  const own = [userOf(wanted, held), heldUser(wanted, held)].flatMap((name) => {
    if (name === undefined || name === rootUser) return [];
    if (Object.hasOwn(users, name)) return [[name, users[name]]];
    return needsUser ? [[name, allKeys]] : [];
  });
  return { ...spec, users: { ...Object.fromEntries(own), ...(spec.users as object) } };
}

/** etcd's default (`bcrypt.DefaultCost` in server/embed/config.go). */
const cost = 10;

/**
 * Gives an existing user the secret's password, if that password is new or the user has none.
 * @returns the hash for the request of a certificate, or undefined if the user keeps its password
 */
export async function keepPassword(
  api: ApiClient,
  tenantId: string,
  { user, password, isNew }: { readonly user: string; readonly password: string; readonly isNew: boolean },
): Promise<string | undefined> {
  const { users } = await api.call('getUsers', { tenantId });
  const found = users.find(({ name }) => name === user);
  if (found?.passwordSalt && !isNew) return undefined;
  const passwordHash = await hash(password, cost);
  if (found !== undefined) {
    const change = { read: found.read, write: found.write, passwordHash };
    await api.call('changeUsers', { tenantId, body: { users: { [user]: change } } });
  }
  return passwordHash;
}
