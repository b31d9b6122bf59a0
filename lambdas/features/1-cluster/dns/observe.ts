import type { Observation } from '../../../engine/observe/observation.ts';
import type { Sources } from '../../../engine/observe/sources.ts';
import type { Clock } from '../../../engine/ports/clock.ts';
import type { NameRegistry } from '../../../engine/ports/dns.ts';
import type { DnsResult } from '../../../model/dns-change.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { changingNames } from './dns-records.ts';

export type NameReader = Pick<NameRegistry, 'listInstances' | 'result'>;

/** How long a listing is cached. Only the control plane changes these DNS records, and it calls `forget` afterwards. */
const listFreshMs = 10_000;
/** An operation that has not ended by then counts as failed, and the call is repeated. */
const operationLimitMs = 120_000;
/** GetOperation is called less often as the operation gets older. */
const pollMs = (ageMs: number): number => Math.min(2_000, Math.max(150, ageMs / 3));

export interface DnsObserver {
  observe(tenant: TenantRecord): Promise<Pick<Observation, 'names' | 'dnsResults'>>;
  forget(): void;
}

/** Reads the tenant's DNS records and the results of their changes from Cloud Map. */
export function createDnsObserver(
  registry: NameReader | undefined,
  clock: Clock,
  sources: Sources,
): DnsObserver {
  let cached: { serviceId: string; at: number; names: string[] } | undefined;
  const polledAt = new Map<string, number>();

  async function list(cloudMap: NameReader, serviceId: string): Promise<string[]> {
    const at = clock.now().getTime();
    if (cached?.serviceId === serviceId && at - cached.at < listFreshMs) return cached.names;
    const names = Object.keys(await cloudMap.listInstances(serviceId));
    cached = { serviceId, at, names };
    return names;
  }

  async function resultOf(
    cloudMap: NameReader,
    id: string,
    acceptedAt: number,
  ): Promise<DnsResult | undefined> {
    const now = clock.now().getTime();
    // The clock of the function that made the call may be ahead of this one.
    const ageMs = Math.abs(now - acceptedAt);
    if (Math.abs(now - (polledAt.get(id) ?? acceptedAt)) < pollMs(ageMs)) return undefined;
    polledAt.set(id, now);
    const result = await cloudMap.result(id);
    if (result !== undefined || ageMs < operationLimitMs) return result;
    return {
      state: 'failed',
      problem: `its operation ${id} did not end within ${operationLimitMs / 1_000} s`,
    };
  }

  async function results(cloudMap: NameReader, { dns }: TenantRecord) {
    const entries = await Promise.all(
      Object.entries(dns?.changes ?? {}).map(async ([name, { operation }]) => {
        const result =
          operation && (await resultOf(cloudMap, operation.id, Date.parse(operation.acceptedAt)));
        return result === undefined ? [] : [[name, result] as const];
      }),
    );
    return entries.flat();
  }

  return {
    async observe(tenant) {
      const serviceId = tenant.dns?.serviceId;
      if (registry === undefined || serviceId === undefined) return { names: [] };
      const read = await sources.read('names', () =>
        Promise.all([list(registry, serviceId), results(registry, tenant)]),
      );
      // If Cloud Map cannot be read, the voters that the tenant's record shows as listed take the place of its answer.
      const namesOnRecord = () =>
        membersIn(tenant, 'voting').flatMap(({ name, dns }) => (dns?.listed === false ? [] : name));
      const [names, ended] = read ?? [namesOnRecord(), []];
      return {
        // A DNS record with an unfinished change may exist, so it counts as present.
        names: [...new Set([...names, ...changingNames(tenant)])],
        ...(ended.length > 0 && { dnsResults: Object.fromEntries(ended) }),
      };
    },
    forget() {
      cached = undefined;
    },
  };
}
