import type { TenantSpec } from '../../contracts/spec/spec.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import type { InMemoryNameRegistry } from '../fakes/in-memory-name-registry.ts';
import { type ControlPlane, callerOf } from '../fakes/sim/control-plane.ts';
import type { Network } from '../fakes/sim/network.ts';
import { randomOf } from '../fakes/sim/random.ts';
import type { SimEcs } from '../fakes/sim/sim-ecs.ts';
import type { SimMember } from '../fakes/sim/sim-member.ts';
import { SimMembers } from '../fakes/sim/sim-members.ts';
import type { SimVolumes } from '../fakes/sim/sim-volumes.ts';
import { newTenant } from '../fakes/sim/tenants.ts';
import type { VirtualClock } from '../fakes/sim/virtual-clock.ts';
import { Availability, controlPlaneFaults } from './availability.ts';
import { Clients } from './clients.ts';
import { checkMs, Deadlines } from './deadlines.ts';
import { Duties } from './duties.ts';
import { problemsAtEnd } from './end.ts';
import { Judge } from './judge.ts';
import { type JudgeWorld, serves } from './judge-world.ts';
import { Orders } from './orders.ts';
import type { Pager } from './pager.ts';
import { people } from './people.ts';
import { Suffering } from './suffering.ts';
import type { Timetable } from './timetable.ts';
import type { WatchedStore } from './watched-store.ts';
import type { Weather } from './weather.ts';

export interface TenantWorld {
  readonly clock: VirtualClock;
  readonly seed: number;
  readonly ecs: SimEcs;
  readonly network: Network;
  readonly weather: Weather;
  readonly store: WatchedStore;
  readonly names: InMemoryNameRegistry;
  readonly clocksAreRight: boolean;
  readonly control: ControlPlane;
  readonly volumes: SimVolumes;
  readonly timetable: Timetable;
  /** See `Script.brisk`. */
  readonly brisk: boolean;
  readonly dataBytes: number | undefined;
  readonly hidesLatencies: () => boolean;
  readonly pager: Pager;
}

/** One tenant with its members, its client, its owner and its judge. */
export interface TenantLife {
  readonly tenantId: string;
  readonly nodes: SimMembers;
  readonly judge: Judge;
  readonly deadlines: Deadlines;
  readonly availability: Availability;
  readonly clients: Clients;
  readonly suffering: Suffering;
  readonly record: () => TenantRecord | undefined;
  readonly grant: ReturnType<typeof people>['grant'];
  /** How the tenant differs from its spec, and the work still in progress. */
  readonly problems: () => string[];
}

const launchFaults = [
  'no-capacity',
  'stillborn-tasks',
  'slow-learners',
  'zone-out',
  'zone-dies',
  'zone-cut',
] as const;

export function tenantLife(tenantId: string, index: number, world: TenantWorld): TenantLife {
  const { clock, seed, ecs, network, weather, store, names, control, volumes, timetable, brisk } = world;
  // The first tenant's randomness does not depend on how many there are.
  const stream = (name: string) => randomOf(seed, index === 0 ? name : `${name} ${index}`);
  const start = clock.now().getTime();
  let record: TenantRecord | undefined;
  const orders = new Orders();
  const isItemDamaged = (): boolean => store.damaged.get(tenantId) === 'unrepaired';
  const seen: JudgeWorld = {
    now: () => clock.now(),
    tenantId,
    ecs,
    volumes,
    orders,
    isItemDamaged,
    calmAt: () => start + timetable.calmS * 1_000,
    wasRecorded: (memberName) => store.hasListed(tenantId, memberName),
    nodes: () => nodes,
    network,
    record: () => record,
    storm: () => store.stormSince,
    closedZone: () => store.closedZone,
    isEvacuated: () => store.isEvacuated,
    isControlPlaneFaulty: () =>
      isItemDamaged() || controlPlaneFaults.some((kind) => weather.on(kind).length > 0),
    areLaunchesHindered: () =>
      weather.isDown('ecs-reads') || launchFaults.some((kind) => weather.on(kind).length > 0),
    names: () => names.serviceOf(tenantId)?.instances.keys() ?? [],
    addresses: () => [...(names.serviceOf(tenantId)?.instances.values() ?? [])],
    clocksAreRight: world.clocksAreRight,
  };
  const judge = new Judge(seen);
  const duties = new Duties(seen, judge.ledger, weather);
  const deadlines = new Deadlines((what) => judge.complain(what));
  const check = (): void => {
    clock.at(checkMs, check);
    availability.check(() => world.pager.isPaging(record));
    judge.damage.check(judge.ledger.current, !availability.cannotRun());
    judge.suspectReads.check(judge.ledger.current);
    const open = duties.open();
    if (clock.now().getTime() < seen.calmAt()) return;
    // Nothing can page while CloudWatch is down.
    const isPaging = (): boolean => weather.isDown('cloudwatch') || world.pager.isPaging(record);
    deadlines.check(open, isPaging, weather.describeLasting());
  };
  clock.at(checkMs, check);
  store.watch(tenantId, (saved, isRewound) => {
    record = saved;
    const wasDeleted = orders.deleted;
    if (saved === undefined) return wasDeleted ? judge.ledger.verifyFinalBackup() : undefined;
    if (isRewound) orders.rewound(saved);
    orders.saved(saved);
    if (orders.deleted && !wasDeleted) judge.ledger.beginRemoval();
    judge.saved(saved);
  });
  const random = stream('nodes');
  const slowness = (): number =>
    weather.on('slow-learners').reduce((most, { fault }) => Math.max(most, fault.factor), 1);
  const nodes: SimMembers = new SimMembers({
    clock,
    ecs,
    network,
    random,
    times: {
      election: () => random.int(900, 2_100),
      restore: () => random.int(500, 5_000),
      sync: () => Math.round(random.int(300, 1_500) * slowness()),
      snapshot: () => random.int(200, 8_000),
      workPhase: () => random.int(100, 4_000),
      defragment: () => weather.defragmentationMs(),
    },
    dataBytes: world.dataBytes,
    hidesLatencies: world.hidesLatencies,
    beginning: { content: [], revision: 1 },
    call: async (route, body, task) => {
      duties.called(task.memberName);
      const { status, body: answered } = await control.callJoin(route, body, callerOf(task));
      return status === 200 ? answered : undefined;
    },
    events: judge,
    tells: () => true,
    onCopy: (snapshotId) => volumes.onCopy(snapshotId),
  });
  nodes.bucket.onRemoved = (before) => {
    for (const { content } of before) judge.ledger.destroyed('a backup', content);
  };
  const { grant } = people({
    tenantId,
    brisk,
    complain: (what) => judge.complain(what),
    rebuilt: () => void (isItemDamaged() && store.damaged.set(tenantId, 'rebuilt')),
    chooseCopy: () => {
      // A recovery can also use a member whose etcd does not run, or its disk.
      const isUsable = (node: SimMember): boolean =>
        record?.handover === undefined
          ? serves(node)
          : record.members[node.task.memberName]?.state === 'voting' &&
            (node.disk!.gone === undefined || (node.disk!.kept && volumes.exists(node.task)));
      const voters = nodes.all().filter((node) => node.raft === judge.ledger.current && isUsable(node));
      const chosen = voters.find(({ disk }) => !disk!.corrupt) ?? voters[0];
      judge.damage.accept(chosen?.disk?.damage);
      return chosen?.task.memberName;
    },
    acknowledgedRevision: () => judge.ledger.highestRevision,
    warned: () => judge.damage.warned(judge.ledger.current),
    shutOut: () => clients.shutOutUnconfirmed(),
    orders,
    clock,
    store,
    control,
    bucket: nodes.bucket,
    record: () => record,
    random: stream('people'),
  });

  const users = stream('users');
  const clients = new Clients(seen, judge.ledger, users);
  const availability = new Availability(seen, weather, clients, (what) => judge.complain(what));
  const write = (): void => {
    // Later, the writes of `availability` are the only ones.
    if (timetable.seconds < timetable.quietS + 60) clock.at(users.int(500, brisk ? 1_500 : 4_000), write);
    clients.write(seen.addresses());
  };
  clock.at(1_000, write);

  return {
    tenantId,
    nodes,
    judge,
    deadlines,
    availability,
    clients,
    suffering: new Suffering(seen),
    record: () => record,
    grant,
    problems: () => {
      // The control plane does not repair a damaged item.
      if (isItemDamaged()) return [];
      const { isBeyondRepair } = duties;
      return problemsAtEnd({
        tenantId,
        record,
        ecs,
        nodes,
        names,
        judge,
        volumes,
        isBeyondRepair,
        wasRebuilt: store.damaged.has(tenantId),
      });
    },
  };
}

/** The tenant as the API creates it. */
export async function beginLife(
  tenantId: string,
  spec: Partial<TenantSpec>,
  { clock, store, control }: TenantWorld,
): Promise<void> {
  const made = newTenant(tenantId, clock.now(), control.ids, spec);
  await store.create(made.record);
  await store.putOperation(made.operation);
  await control.dispatcher.enqueue(tenantId, 'create');
}
