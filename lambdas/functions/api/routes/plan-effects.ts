/** What a change of the spec does to a tenant's clients, data and price, and which of that needs a confirmation. */
import { listed } from '../../../../contracts/api/amounts.ts';
import type { Backup } from '../../../../contracts/api/backups/backup.ts';
import { usdPerMonthOf } from '../../../../contracts/api/cost/tenant.ts';
import { ports } from '../../../../contracts/etcd/addresses.ts';
import { base64Of, clientCasText } from '../../../../contracts/spec/client-cas.ts';
import { plainDnsName } from '../../../../contracts/spec/dns-names.ts';
import type { TenantSpec } from '../../../../contracts/spec/spec.ts';
import { allKeys, type Permissions, type Users } from '../../../../contracts/spec/users.ts';
import { wantedSpec } from '../../../features/1-cluster/operations/deferred.ts';
import {
  isWithoutLogin,
  otherAccessOf,
  passwordOf,
  requestsOf,
} from '../../../features/1-cluster/users/state.ts';
import { closesWatches } from '../../../features/1-cluster/users/watches.ts';
import { shorteningIn } from '../../../features/2-records/backup/routes/own-backups.ts';
import { billedOf } from '../../../features/5-oversight/usage/history.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { UserRequest } from '../../../model/record/users.ts';
import type { Effect } from './plan-schema.ts';

const maxNamesShown = 10;

const effect =
  (code: Effect['code'], needsConfirmation: boolean) =>
  (applies: boolean, message: string): Effect[] =>
    applies ? [{ code, message, needsConfirmation }] : [];

const opensToEveryone = effect('opens-access', true);
const opens = effect('opens-access', false);
const removes = effect('removes-access', true);
const loses = effect('loses-data', true);
const interrupts = effect('interrupts-clients', false);
const raisesPrice = effect('raises-price', false);

const withoutAuthentication = 'Without authentication, every client can read all keys and remove members.';
/** The API has not read the data yet. The spec follows it once the cluster runs. */
const unlessDataHasAuthentication =
  'Unless the data has authentication enabled, every client can read all keys and remove members.';

/**
 * @param before undefined for a new tenant, which has no data or clients to protect
 * @param backups of the tenant, if the change concerns their retention
 */
export function effectsOf(
  before: TenantRecord | undefined,
  after: TenantRecord,
  backups: readonly Backup[],
  now: Date,
): Effect[] {
  const to = wantedSpec(after);
  if (before === undefined) {
    const hasData = after.restore !== undefined || after.migration !== undefined;
    const message = hasData ? unlessDataHasAuthentication : withoutAuthentication;
    return [...opens(to.auth === 'off', message), ...priceEffects(0, after)];
  }
  const { tenantId } = before;
  const from = wantedSpec(before);
  const shortening = shorteningIn(backups, before, to, now);
  return [
    ...authenticationEffects(tenantId, from, to),
    ...otherAccessEffects(before, after),
    ...clientCaEffects(from, to),
    ...loses(
      shortening !== undefined,
      `${shortening}. To keep one: nanny backup keep ${tenantId} <backup> --keep 1y`,
    ),
    ...accessInterruptions(before, after),
    ...interruptions(tenantId, from, to),
    ...priceEffects(priceOf(before), after),
  ];
}

function authenticationEffects(tenantId: string, from: TenantSpec, to: TenantSpec): Effect[] {
  if (to.auth === 'off') return opensToEveryone(from.auth === 'on', withoutAuthentication);
  if (from.auth === 'on') return userEffects(from.users, to.users);
  const unrestricted = Object.fromEntries(
    Object.keys({ ...from.users, ...to.users }).map((name) => [name, allKeys]),
  );
  return [
    ...userEffects(unrestricted, to.users),
    ...removes(
      from.clientCas.length > 0,
      `Clients with a certificate from your own CA are not on record, and lose all keys unless etcd has their user. Add each first: nanny user set ${tenantId} <user>`,
    ),
  ];
}

/** Whether `one` may do everything that `other` may. */
function includes({ read = [], write = [] }: Permissions, other: Permissions): boolean {
  const cover = (held: readonly string[], wanted: readonly string[] = []) =>
    wanted.every((prefix) => held.some((own) => prefix.startsWith(own)));
  return cover(write, other.write) && cover([...read, ...write], other.read);
}

function userEffects(from: Users, to: Users): Effect[] {
  const [before, after] = [new Map(Object.entries(from)), new Map(Object.entries(to))];
  const namesOf = (users: typeof before, applies: (name: string, own: Permissions) => boolean) =>
    [...users].flatMap(([name, own]) => (applies(name, own) ? name : [])).sort();
  const removed = namesOf(before, (name) => !after.has(name));
  const narrowed = namesOf(after, (name, own) => !includes(own, before.get(name) ?? {}));
  const widened = namesOf(after, (name, own) => !includes(before.get(name) ?? {}, own));
  return [
    ...opens(widened.length > 0, `These users gain access to keys: ${listed(widened, maxNamesShown)}.`),
    ...removes(
      removed.length > 0,
      `These users are removed, and their clients lose all keys: ${listed(removed, maxNamesShown)}.`,
    ),
    ...removes(narrowed.length > 0, `These users lose access to keys: ${listed(narrowed, maxNamesShown)}.`),
  ];
}

/** The requests for users that only `after` has. */
const newRequests = (before: TenantRecord, after: TenantRecord) =>
  requestsOf(after).filter(({ sequence }) => sequence > (before.users?.sequence ?? 0));

/** What root has granted is not in the spec. A repeated request takes nothing more away. */
function otherAccessEffects(before: TenantRecord, after: TenantRecord): Effect[] {
  const stripped = (requests: readonly UserRequest[]) =>
    requests.filter(({ writes }) => writes.length === 0 || writes.includes('roles')).map(({ name }) => name);
  const earlier = stripped(requestsOf(before));
  const names = stripped(newRequests(before, after)).filter(
    (name) => !earlier.includes(name) && otherAccessOf(before, name)?.access.length,
  );
  return removes(
    names.length > 0,
    `These users lose what was granted to them in etcd itself: ${listed(names.sort(), maxNamesShown)}.`,
  );
}

function accessInterruptions(before: TenantRecord, after: TenantRecord): Effect[] {
  const recreated = newRequests(before, after)
    .map(({ name }) => name)
    .filter((name) => isWithoutLogin(before, name) && !passwordOf(before, name) && passwordOf(after, name));
  const restarts =
    after.spec.members === 1
      ? 'etcd is restarted, so no client is served for some seconds'
      : 'the members are restarted one at a time, so all clients reconnect';
  return [
    ...interrupts(
      closesWatches(before, after),
      `To end the watches that lose access, ${restarts}. Clients with a password log in again.`,
    ),
    ...interrupts(
      recreated.length > 0 && after.spec.auth === 'on',
      `etcd has to create these users again for their first password, and refuses their clients for up to a second: ${listed(recreated, maxNamesShown)}.`,
    ),
  ];
}

/** The entries that the other list lacks. */
const without = (list: readonly string[], other: readonly string[], meaning: (entry: string) => string) =>
  list.filter((entry) => !other.map(meaning).includes(meaning(entry)));

function clientCaEffects(from: TenantSpec, to: TenantSpec): Effect[] {
  const added = without(to.clientCas, from.clientCas, base64Of);
  const removed = without(from.clientCas, to.clientCas, base64Of);
  return [
    ...opens(
      added.length > 0,
      `Clients with a certificate of a new client CA (${clientCasText(added)}) can connect.`,
    ),
    ...removes(
      removed.length > 0,
      `Clients whose certificates were signed by a removed client CA (${clientCasText(removed)}) will be rejected on every port, ` +
        'unless a remaining CA has the same name and key.',
    ),
  ];
}

const httpPort = ({ grpc }: TenantSpec): number => (grpc === 'native' ? ports.http : ports.client);

function interruptions(tenantId: string, from: TenantSpec, to: TenantSpec): Effect[] {
  const names = without(from.dnsNames, to.dnsNames, plainDnsName);
  return [
    ...interrupts(
      httpPort(from) !== httpPort(to),
      `HTTP moves from port ${httpPort(from)} to port ${httpPort(to)}. HTTP clients, such as Patroni, APISIX, Prometheus and health checks, ` +
        `fail until they use port ${httpPort(to)}. When the first new member is ready, get their new settings: nanny connect ${tenantId} --format <client>. ` +
        `gRPC clients stay on port ${ports.client}.`,
    ),
    ...interrupts(
      names.length > 0,
      `Clients that connect to ${names.join(' or ')} will reject the members' certificates on every port.`,
    ),
    ...interrupts(
      to.maxRequestKiB < from.maxRequestKiB,
      `Requests larger than ${to.maxRequestKiB} KiB will fail.`,
    ),
    ...interrupts(
      to.maxTxnOps < from.maxTxnOps,
      `Transactions with more than ${to.maxTxnOps} operations will fail.`,
    ),
  ];
}

const priceOf = (tenant: TenantRecord): number =>
  usdPerMonthOf(billedOf({ ...tenant, spec: wantedSpec(tenant) }));

function priceEffects(before: number, after: TenantRecord): Effect[] {
  const [from, to] = [before.toFixed(2), priceOf(after).toFixed(2)];
  return raisesPrice(
    Number(to) > Number(from),
    `The idle tenant costs about $${to} a month${before > 0 ? ` instead of $${from}` : ''}.`,
  );
}
