import type { Metered } from '../../cli/cost/estimate.ts';
import type { Calls } from '../../contracts/api/cost/metered.ts';
import { eventItem, operationItem, tenantItem } from '../../lambdas/adapters/dynamo-items.ts';
import { adviseTenant } from '../../lambdas/features/1-cluster/sizing/steps.ts';
import { ensureAlarms } from '../../lambdas/features/5-oversight/monitoring/steps.ts';
import { dueShards } from '../../lambdas/model/due-shard.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import { untilHealthy, World } from '../../test/fakes/sim/world.ts';
import { itemBytes } from '../../test/limits/largest.ts';
import { realCertificates } from './real-size.ts';

/**
 * Runs the real control plane over fakes for one virtual hour. Each call of its ports counts as the requests that the
 * adapter makes of it (tables in lambdas/adapters/). What fakes cannot know, such as billed time, is assumed:
 * contracts/api/cost/assumptions.ts.
 */
export type Load = 'idle' | 'busy';

const hourSeconds = 3_600;
/** The sweep's rounds in an hour. */
const rounds = 60;

export const meterAll = async (): Promise<Metered> => ({
  idle: await meterTenant('idle'),
  busy: await meterTenant('busy'),
  fleet: await meterFleet(),
});

export async function meterTenant(load: Load): Promise<Calls> {
  const world = new World();
  // The simulated worker computes the same hash of a revision, so that drills succeed.
  world.members.hashAt = (revision) => revision % 1_000;
  serveAlarms(world);
  await world.createTenant('acme');
  if (!(await untilHealthy(world, 'acme'))) throw new Error('The tenant did not become healthy.');
  // Lets the one-time work of a new tenant pass, such as the first backup and the first drill. Later drills are daily:
  // most hours have none.
  await world.settle(2 * hourSeconds);
  const meter = attach(world, await realCertificates());
  if (load === 'busy') write(world);
  await world.settle(hourSeconds);
  if (world.errors.length > 0) throw new AggregateError(world.errors, 'Functions threw.');
  return meter.perTenant();
}

/** Meters one hour of a cell without tenants. */
export async function meterFleet(): Promise<Calls> {
  const world = new World();
  const meter = attach(world, (record) => record);
  await world.settle(hourSeconds);
  return meter.fleet();
}

/**
 * Adds the duty `alarms`, which the simulated world lacks because it has no CloudWatch. The alarms exist already, and
 * the load is small.
 */
function serveAlarms(world: World): void {
  const look = world.look.bind(world);
  const settings = {
    deploymentName: 'etcd-nanny',
    topicArn: 'arn:aws:sns:us-east-1:000000000000:pages',
    runbookUrl: 'https://example.com/runbooks',
    pageAfterMinutes: 5,
  };
  const alarms = {
    ensure: async () => ({ changed: 0, unfinished: false, firing: [] }),
    tenants: async () => [],
  };
  const loads = {
    hours: async (_: string, from: Date, to: Date) =>
      Array.from({ length: 25 }, (__, hour) => ({
        at: new Date(Math.min(from.getTime() + hour * 3_600_000, to.getTime())),
        cpuPercent: 50,
        memoryPercent: 50,
        dbSizeBytes: 100_000_000,
      })),
  };
  const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
  const { dispatcher } = world;
  const send = dispatcher.enqueue.bind(dispatcher);
  dispatcher.enqueue = async (tenantId, duty, delaySeconds) => {
    await send(tenantId, duty, delaySeconds);
    if (duty === 'alarms') world.clock.at(20, () => void world.look(tenantId, duty));
  };
  world.look = async (tenantId, duty) => {
    if (duty !== 'alarms') return look(tenantId, duty);
    const { store, clock, ids } = world;
    await ensureAlarms({ store, clock, alarms, settings, log }, tenantId);
    return adviseTenant({ store, clock, ids, loads, log }, tenantId);
  };
}

/** Simulates clients that write all the time: the revision grows between any two reconciles. */
function write(world: World): void {
  let revision = 10;
  const again = (): void => {
    revision += 50;
    world.members.reach(revision);
    world.clock.at(1_000, again);
  };
  again();
}

type Counts = { -readonly [K in keyof Calls]: number };

function attach(world: World, real: (record: TenantRecord) => TenantRecord) {
  const counts: Counts = {
    looks: 0,
    nannyLooks: 0,
    joins: 0,
    messages: 0,
    dynamoReadUnits: 0,
    dynamoWriteUnits: 0,
    s3Lists: 0,
    ecs: 0,
    ec2: 0,
    cloudMap: 0,
  };
  const fleet = { ...counts };
  const read = (bytes: number, strong = true): void => {
    counts.dynamoReadUnits += Math.max(1, Math.ceil(bytes / 4_096)) * (strong ? 1 : 0.5);
  };
  const written = (item: unknown): void => {
    counts.dynamoWriteUnits += Math.max(1, Math.ceil(itemBytes(item) / 1_024));
  };
  const size = (value: unknown): number => (value === undefined ? 0 : itemBytes(value));
  let nextCheckAt: string | undefined;

  const after = (target: object, name: string, count: (args: never[], result: unknown) => void): void => {
    const port = target as Record<string, (...args: never[]) => Promise<unknown>>;
    const original = port[name]!.bind(target);
    port[name] = async (...args) => {
      const result = await original(...args);
      count(args, result);
      return result;
    };
  };
  const { store, dispatcher } = world;
  after(store, 'get', (_, result) => read(result ? itemBytes(tenantItem(real(result as TenantRecord))) : 0));
  for (const name of ['getOperation', 'getIdempotent', 'getTombstone', 'getZoneClosure'])
    after(store, name, (_, result) => read(size(result)));
  for (const name of ['listOperations', 'listEvents', 'listBackups', 'listTombstones', 'list', 'count'])
    after(store, name, (_, result) => read(size(result)));
  for (const name of ['create', 'save'])
    after(store, name, ([record]: TenantRecord[]) => {
      written(tenantItem(real(record!)));
      // The index of due tenants: one write deletes the old entry, one adds the new.
      if (record!.schedule.nextCheckAt !== nextCheckAt) counts.dynamoWriteUnits += 2;
      nextCheckAt = record!.schedule.nextCheckAt;
    });
  after(store, 'putOperation', ([operation]) => written(operationItem(operation!)));
  after(store, 'appendEvent', ([event]) => written(eventItem(event!)));
  for (const name of ['putBackup', 'putIdempotent', 'noteUnhealthy', 'putTombstone', 'saveRollout'])
    after(store, name, ([item]) => written(item));
  for (const name of ['remove', 'removeBackup', 'removeTombstone']) after(store, name, () => written('x'));
  after(store, 'takeDestructiveToken', () => {
    read(500);
    written('x');
  });
  // The schedule reads these for all tenants at once, so they count for the cell.
  for (const name of ['due', 'dueTombstones'])
    after(store, name, () => {
      fleet.dynamoReadUnits += 0.5;
    });
  for (const [name, units] of Object.entries({
    getRollout: 1,
    bookedMs: 1,
    unhealthyTenants: 0.5,
    countInCell: dueShards / 2,
  }))
    after(store, name, () => {
      fleet.dynamoReadUnits += units;
    });
  after(dispatcher, 'enqueue', () => {
    counts.messages += 1;
  });
  after(world, 'look', () => {
    counts.looks += 1;
    if (asked) counts.nannyLooks += 1;
    asked = false;
  });
  after(world, 'callJoin', () => {
    counts.joins += 1;
  });
  let asked = false;
  after(world.members, 'status', () => {
    asked = true;
  });
  for (const name of ['launch', 'describe', 'list', 'stop'])
    after(world.ecs, name, () => {
      counts.ecs += 1;
    });
  for (const name of ['listStopped', 'listRunning'])
    after(world.ecs, name, () => {
      fleet.ecs += 1;
      // Each request of ECS claims time in its budget.
      fleet.dynamoWriteUnits += 1;
    });
  for (const name of ['list', 'remove'])
    after(world.volumes, name, () => {
      counts.ec2 += 1;
    });
  after(world.volumes, 'listKept', () => {
    fleet.ec2 += 1;
  });
  for (const name of ['ensureService', 'register', 'deregister', 'result', 'listInstances'])
    after(world.names, name, () => {
      counts.cloudMap += 1;
    });
  for (const name of ['list', 'exists'])
    after(world.members.bucket, name, () => {
      counts.s3Lists += 1;
    });
  return {
    /** Each round reads the closed zone once, as each check of a tenant does. */
    perTenant: (): Calls => ({ ...counts, dynamoReadUnits: counts.dynamoReadUnits - rounds }),
    fleet: (): Calls => ({ ...fleet, looks: rounds, dynamoReadUnits: fleet.dynamoReadUnits + rounds }),
  };
}
