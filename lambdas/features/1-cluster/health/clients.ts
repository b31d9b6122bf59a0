// What the nannies have noticed about a tenant's clients: those that etcd has refused, and a lease with too many keys.

import * as z from 'zod';
import { shown } from '../../../../contracts/api/plain-text.ts';
import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { type LargeLease, largeLeaseSchema } from '../../../../contracts/wire/large-lease.ts';
import {
  type RefusalReason,
  type RefusedClient,
  refusalReasons,
  refusedClientSchema,
  unexpired,
  withRefusals,
} from '../../../../contracts/wire/refused-clients.ts';
import { membersIn } from '../../../model/members.ts';
import { withHealthState } from '../../../model/record/health.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** @returns `tenant` itself if the statuses have no news */
export function withClientsSeen(
  tenant: TenantRecord,
  statuses: readonly NannyStatus[],
  now: Date,
): TenantRecord {
  const { refusedClients: known = [], largeLease: knownLease } = tenant.health ?? {};
  const refusals = statuses.flatMap(({ refusedClients = [] }) => refusedClients);
  const refused = withRefusals(known, refusals, now);
  // Only the leader looks for a large lease. One that is new and stalled may be unable to find it.
  const leader = statuses.find(
    ({ self, incarnation }) =>
      self && self.leader === self.etcdId && incarnation === tenant.incarnation.number,
  );
  const largeLease = leader?.largeLease ?? (leader?.etcd.state === 'ready' ? undefined : knownLease);
  if (refused === known && largeLease?.id === knownLease?.id && largeLease?.keys === knownLease?.keys)
    return tenant;
  return withHealthState(tenant, {
    refusedClients: refused.length > 0 ? [...refused] : undefined,
    largeLease,
  });
}

export const describeLargeLease = ({ id, keys }: LargeLease): string =>
  `A lease has at least ${keys.toLocaleString('en')} keys (ID ${shown(id)}). For every user but root, etcd checks all of them on each put with that lease, which delays all clients.`;

export const refusedClientDocumentSchema = refusedClientSchema.extend({
  reason: z.enum(refusalReasons),
  user: z.string().optional().describe('Not escaped: it may contain control characters.'),
  message: z.string().describe('The client and the reason, with control characters escaped.'),
});
export type RefusedClientDocument = z.infer<typeof refusedClientDocumentSchema>;

export const clientsDocumentSchema = z.strictObject({
  refusedClients: z
    .array(refusedClientDocumentSchema)
    .optional()
    .describe(
      'A few of the clients that etcd has refused in the last hour, newest first. Absent if there are none.',
    ),
  largeLease: largeLeaseSchema
    .optional()
    .describe('A lease with so many keys that its puts delay all clients. `keys` is rounded down.'),
});

type Who = Readonly<Record<'user' | 'address' | 'serialNumber', string>>;

const messages: Readonly<Record<RefusalReason, (who: Who) => string>> = {
  revoked: ({ address, serialNumber }) => `${address}: its certificate ${serialNumber} is revoked.`,
  expired: ({ address }) => `${address}: its certificate has expired, or is not valid yet.`,
  'unknown-ca': ({ address }) => `${address}: its certificate is from an unknown CA.`,
  'no-certificate': ({ address }) => `${address}: it has sent no certificate from a trusted CA.`,
  'wrong-password': ({ user }) => `User ${user}: wrong password, or no such user.`,
  'invalid-token': () => 'A client has sent an invalid token, and has to log in again.',
  'no-user': () => 'A client has neither logged in nor sent a certificate with a user name.',
  'unknown-user': ({ user }) => `User ${user}: permission denied, because etcd has no such user.`,
  'write-denied': ({ user }) => `User ${user}: permission denied for a write.`,
  'read-denied': () => 'Permission denied for a read. etcd does not reveal the user or the keys.',
};

/** A newer nanny may report a reason that this release does not know. */
function refusedClientDocument(client: RefusedClient): RefusedClientDocument[] {
  const reason = refusalReasons.find((known) => known === client.reason);
  if (reason === undefined) return [];
  const { user = '', address = '', serialNumber = '' } = client;
  const message = shown(messages[reason]({ user: JSON.stringify(user), address, serialNumber }));
  return [{ ...client, reason, message }];
}

export function clientsDocument(tenant: TenantRecord, now: Date): z.infer<typeof clientsDocumentSchema> {
  const { refusedClients: stored = [], largeLease } = tenant.health ?? {};
  const refusedClients = unexpired(stored, now).flatMap(refusedClientDocument);
  const hasCluster = membersIn(tenant, 'voting').length > 0;
  return {
    ...(refusedClients.length > 0 && { refusedClients }),
    ...(largeLease && hasCluster && { largeLease }),
  };
}
