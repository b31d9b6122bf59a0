// The etcd user of the client whose credentials are in the secret.

import { hash } from 'bcryptjs';
import * as z from 'zod';
import type { ApiClient } from '../../../client/api/client.ts';
import type { WantedCredentials } from './request.ts';

/** The part of a tenant's spec that says whether a client needs a user. */
export const accessSchema = z.object({ auth: z.string() });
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
  // A user that was made in etcd itself keeps its password.
  if (found !== undefined && found.owner !== 'etcd')
    await api.call('changeUsers', { tenantId, body: { users: { [user]: { passwordHash } } } });
  return passwordHash;
}
