import { listed } from '../../contracts/api/amounts.ts';
import { ports } from '../../contracts/etcd/addresses.ts';
import { base64Of, clientCasText } from '../../contracts/spec/client-cas.ts';
import { plainDnsName } from '../../contracts/spec/dns-names.ts';
import type { TenantSpec } from '../../contracts/spec/spec.ts';

const httpPort = (grpc: unknown): number => (grpc === 'native' ? ports.http : ports.client);

/** The entries that the wanted list lacks. */
const removed = (before: readonly string[] = [], wanted: unknown, meaning: (entry: string) => string) =>
  Array.isArray(wanted)
    ? before.filter((entry) => !wanted.some((other) => meaning(String(other)) === meaning(entry)))
    : [];

const isLower = (wanted: unknown, before: number): boolean => typeof wanted === 'number' && wanted < before;

/**
 * Describes the clients that a change of the spec cuts off, in one paragraph for each cause.
 * @param wanted the fields of a request, which the API has not validated yet
 */
export function cutOffNotices(tenantId: string, before: TenantSpec, wanted: object): string[] {
  const { grpc, dnsNames, clientCas, maxRequestKiB, maxTxnOps, auth, users } = wanted as Record<
    string,
    unknown
  >;
  const [from, to] = [httpPort(before.grpc), httpPort(grpc ?? before.grpc)];
  const names = removed(before.dnsNames, dnsNames, plainDnsName);
  const cas = removed(before.clientCas, clientCas, base64Of);
  const dropped = removed(Object.keys(before.users ?? {}), users ? Object.keys(users) : undefined, String);
  return [
    auth === 'on' &&
      before.auth === 'off' &&
      before.clientCas.length > 0 &&
      `Clients with a certificate from your own CA are not on record, and lose all keys unless etcd has their user. Add each first: nanny user set ${tenantId} <user>`,
    dropped.length > 0 && `These users are removed, and their clients lose all keys: ${dropped.join(', ')}.`,
    from !== to &&
      `HTTP moves from port ${from} to port ${to}. HTTP clients, such as Patroni, APISIX, Prometheus and health checks, ` +
        `fail until they use port ${to}. When the first new member is ready, get their new settings: nanny connect ${tenantId} --format <client>. ` +
        `gRPC clients stay on port ${ports.client}.`,
    names.length > 0 &&
      `Clients that connect to ${names.join(' or ')} will reject the members' certificates on every port.`,
    cas.length > 0 &&
      `Clients whose certificates were signed by a removed client CA (${clientCasText(cas)}) will be rejected on every port, ` +
        'unless a remaining CA has the same name and key.',
    isLower(maxRequestKiB, before.maxRequestKiB) && `Requests larger than ${maxRequestKiB} KiB will fail.`,
    isLower(maxTxnOps, before.maxTxnOps) && `Transactions with more than ${maxTxnOps} operations will fail.`,
  ].filter((notice) => notice !== false);
}

const maxUsersShown = 10;

/** The control plane does not know which protocol or name a user connects with, so this names all of them. */
export function usersNotice(certificates: readonly { user: string; withdrawn: boolean }[]): string[] {
  const users = [...new Set(certificates.filter(({ withdrawn }) => !withdrawn).map(({ user }) => user))];
  return users.length === 0
    ? []
    : [`Check the clients of these users, which have valid certificates: ${listed(users, maxUsersShown)}.`];
}
