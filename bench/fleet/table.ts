import type { Clock } from '../../lambdas/engine/ports/clock.ts';
import type { TenantStore } from '../../lambdas/engine/ports/tenant-store.ts';
import { dueShard, dueShards } from '../../lambdas/model/due-shard.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import type { Account } from './account.ts';

const latencyMs = 5;
/** A real CA and control plane certificate with their encrypted keys. The fakes' are shorter. */
const certificateBytes = 2_400;
const indexEntryBytes = 150;
/** An entry that is removed from a cell's list stays as an empty item for an hour, so a query may read one per tenant. */
const listEntryBytes = 200;

/** The size as JSON, which is a little more than DynamoDB counts. */
const bytesOf = (value: unknown): number => JSON.stringify(value)?.length ?? 0;

/** Measuring every record would take a tenth of the run. Records with as many members and the same kind of work are alike. */
function recordSizes(): (record: TenantRecord | undefined) => number {
  const sampled = new Map<number, { bytes: number; uses: number }>();
  return (record) => {
    if (record === undefined) return 0;
    const kind =
      4 * Object.keys(record.members).length + (record.remediation ? 2 : 0) + (record.work ? 1 : 0);
    const known = sampled.get(kind) ?? { bytes: 0, uses: 0 };
    if (known.uses++ % 20 === 0)
      sampled.set(kind, Object.assign(known, { bytes: bytesOf(record) + certificateBytes }));
    return known.bytes;
  };
}

type Method = (...args: never[]) => Promise<unknown>;

/**
 * The store as DynamoDB would serve it: each call takes time and consumes capacity of the partitions that
 * lambdas/adapters/dynamo-items.ts assigns. A write whose condition fails is charged too.
 */
export function meteredStore(
  store: TenantStore,
  account: () => Account,
  clock: Clock,
  tenantsPerCell: number,
): TenantStore {
  const read = (partition: string, bytes: number, isStrong = true): void =>
    account().consume(partition, 'reads', Math.max(1, Math.ceil(bytes / 4_096)) * (isStrong ? 1 : 0.5));
  const write = (partition: string, bytes: number): void =>
    account().consume(partition, 'writes', Math.max(1, Math.ceil(bytes / 1_024)));
  const sizeOf = recordSizes();
  const readShards = (cell: string): void => {
    for (let shard = 0; shard < dueShards; shard++)
      read(`DUE#${cell}#${shard}`, (tenantsPerCell / dueShards) * indexEntryBytes, false);
  };
  const saveTenant = (record: TenantRecord): void => {
    write(`TENANT#${record.tenantId}`, sizeOf(record));
    write(`DUE#${record.cell}#${dueShard(record.tenantId)}`, 2 * 1_024);
  };
  const readOwn = ([tenantId]: [string], result: unknown): void =>
    read(`TENANT#${tenantId}`, bytesOf(result));
  const writeOwn = ([item]: [{ tenantId: string }]): void => write(`TENANT#${item.tenantId}`, bytesOf(item));
  const charges: Partial<Record<keyof TenantStore, (args: never, result: never) => void>> = {
    get: ([tenantId]: [string], record: TenantRecord | undefined) =>
      read(`TENANT#${tenantId}`, sizeOf(record)),
    getOperation: readOwn,
    getBackup: readOwn,
    getTombstone: readOwn,
    listBackups: readOwn,
    listClients: readOwn,
    listOperations: readOwn,
    listTombstones: readOwn,
    save: ([record]: [TenantRecord]) => saveTenant(record),
    putOperation: writeOwn,
    appendEvent: writeOwn,
    putBackup: writeOwn,
    removeBackup: ([tenantId]: [string]) => write(`TENANT#${tenantId}`, 1),
    list: (_: unknown, page: { items: string[] }) =>
      read('TENANTS', page.items.length * indexEntryBytes, false),
    due: ([{ cell, shard }]: [{ cell: string; shard: number }], found: unknown[]) =>
      read(`DUE#${cell}#${shard}`, found.length * indexEntryBytes, false),
    dueTombstones: ([{ cell }]: [{ cell: string }]) => read(`DUE#${cell}#graves`, 0, false),
    countInCell: ([cell]: [string]) => readShards(cell),
    idsInCell: ([cell]: [string]) => readShards(cell),
    reservations: ([cell]: [string], result: unknown) => read(`CELL#${cell}`, bytesOf(result)),
    reserveCell: ([cell]: [string]) => write(`CELL#${cell}`, tenantsPerCell * 80),
    takeDestructiveToken: ([budget]: [string]) => {
      // Ten minutes of grants at the highest rate.
      read(`CELL#${budget}`, 300 * 70);
      write(`CELL#${budget}`, 300 * 70);
    },
    noteUnhealthy: ([cell]: [string]) => write(`SICK#${cell}`, 1),
    unhealthyTenants: ([cell]: [string]) => read(`SICK#${cell}`, tenantsPerCell * listEntryBytes, false),
    noteQueued: ([cell]: [string]) => write(`QUEUE#${cell}`, 1),
    claim: ([lane]: [string], bookedMs: number | undefined) =>
      write(`LANE#${lane}`, bookedMs === 0 ? 1 : 2 * 1_024),
    bookedMs: ([lane]: [string]) => read(`LANE#${lane}`, 0),
    getZoneClosure: () => read('ZONE', 0),
    saveZoneClosure: () => write('ZONE', 1),
    getRollout: (_: unknown, result: unknown) => read('FLEET', bytesOf(result)),
    saveRollout: ([rollout]: [unknown]) => write('FLEET', bytesOf(rollout)),
  };
  const metered = Object.entries(charges).map(([name, charge]) => [
    name,
    async (...args: never[]) => {
      await clock.sleep(latencyMs);
      let result: unknown;
      try {
        result = await (store[name as keyof TenantStore] as Method)(...args);
        return result;
      } finally {
        charge(args as never, result as never);
      }
    },
  ]);
  // A method without a charge is missing on purpose: calling it fails the run instead of going uncounted.
  return Object.fromEntries(metered) as TenantStore;
}
