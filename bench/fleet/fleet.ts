import { ControlPlaneError, messageOf } from '../../contracts/lib/errors.ts';
import type { Log } from '../../contracts/lib/log.ts';
import type { BackupObjects } from '../../lambdas/engine/ports/buckets.ts';
import type { NannyClient, NannyTarget } from '../../lambdas/engine/ports/nanny.ts';
import type { TenantStore } from '../../lambdas/engine/ports/tenant-store.ts';
import { countingIds } from '../../test/fakes/counting-ids.ts';
import { FakeKeyVault } from '../../test/fakes/fake-key-vault.ts';
import { createFakePki } from '../../test/fakes/fake-pki.ts';
import { FakeStorageAccess } from '../../test/fakes/fake-storage-access.ts';
import { InMemoryDescriptors } from '../../test/fakes/in-memory-descriptors.ts';
import { InMemoryNameRegistry } from '../../test/fakes/in-memory-name-registry.ts';
import { InMemoryTenantStore } from '../../test/fakes/in-memory-tenant-store.ts';
import { Network } from '../../test/fakes/sim/network.ts';
import { randomOf } from '../../test/fakes/sim/random.ts';
import { Rules } from '../../test/fakes/sim/rules.ts';
import { upTo } from '../../test/fakes/sim/sim-bucket.ts';
import { isWanted, type SimTask } from '../../test/fakes/sim/sim-ecs.ts';
import { SimMembers } from '../../test/fakes/sim/sim-members.ts';
import { newTenant } from '../../test/fakes/sim/tenants.ts';
import { VirtualClock } from '../../test/fakes/sim/virtual-clock.ts';
import { Account } from './account.ts';
import { FleetAlarms } from './alarms.ts';
import { SimulatedCell } from './cell.ts';
import type { CellHost } from './host.ts';
import { meteredStore } from './table.ts';

/** The defaults of the setting `maxTenantsPerCell` and of the API's spec. */
const tenantsPerCell = 300;
const spec = { volume: 'ebs', storageGiB: 10, clientRefreshSeconds: 300 } as const;
/** The control plane waits this long for a nanny that does not answer. */
const nannyTimeoutMs = 2_000;
const nannyLatencyMs = 10;

export interface SimulatedTenant {
  readonly tenantId: string;
  readonly cell: SimulatedCell;
  readonly members: SimMembers;
  readonly rules: Rules;
}

/** A deployment in virtual time: the product's functions in every cell, over simulated AWS services and etcd. */
export class Fleet implements CellHost {
  readonly clock = new VirtualClock();
  /** The table itself. Reading it is free. */
  readonly table = new InMemoryTenantStore({ now: () => this.clock.now() });
  readonly store: TenantStore;
  readonly names = new InMemoryNameRegistry({ clock: this.clock, operationMs: () => 3_000 });
  readonly alarms: FleetAlarms;
  readonly cells: readonly SimulatedCell[];
  readonly tenants = new Map<string, SimulatedTenant>();
  /** Errors of the product. Any of them fails the run. */
  readonly problems: string[] = [];
  readonly shared;
  /** Replaced for each situation. */
  account = new Account(this.clock);
  isLimited = false;
  deadZone: string | undefined;
  onLaunched: (task: SimTask) => void = () => undefined;
  #running = 0;

  readonly log: Log = {
    info: () => undefined,
    warn: () => undefined,
    error: (message, { error } = {}) => {
      if (error !== undefined && !(error instanceof ControlPlaneError && error.retryable))
        this.problems.push(`${message} ${error instanceof Error ? error.stack : messageOf(error)}`);
    },
  };

  constructor(size: number) {
    const { clock } = this;
    const cellIds = Array.from({ length: Math.ceil(size / tenantsPerCell) }, (_, index) => `c${index + 1}`);
    this.store = meteredStore(this.table, () => this.account, clock, Math.ceil(size / cellIds.length));
    this.alarms = new FleetAlarms(clock);
    const [vault, storage] = [new FakeKeyVault(), new FakeStorageAccess(clock)];
    this.shared = {
      ids: countingIds(),
      log: this.log,
      pki: createFakePki(clock),
      descriptors: new InMemoryDescriptors(),
      vault: this.#counted(vault, 'decrypt', 'kms:Decrypt'),
      storage,
      nannies: this.#nannies(),
    };
    const random = randomOf(1, 'rounds');
    this.cells = cellIds.map((id) => new SimulatedCell(this, id, random.int(0, 60_000)));
  }

  get nowMs(): number {
    return this.clock.now().getTime();
  }

  /** Creates a tenant as the API does. */
  async addTenant(tenantId: string, cell: SimulatedCell): Promise<void> {
    const random = randomOf(1, tenantId);
    const rules: Rules = new Rules({
      members: () => members.members.values(),
      isSaved: (key) => members.bucket.has(key),
      isLatched: async (id, token) => {
        const incarnation = (await this.table.get(id))?.incarnation;
        return incarnation?.state === 'formed' && incarnation.token === token;
      },
    });
    const members: SimMembers = new SimMembers({
      ...{
        clock: this.clock,
        ecs: cell.ecs,
        network: new Network(),
        random,
        beginning: upTo(9),
        events: rules,
      },
      times: {
        election: () => random.int(900, 2_100),
        restore: () => 3_000,
        sync: () => random.int(500, 3_000),
        snapshot: () => 3_000,
        workPhase: () => 2_000,
        defragment: () => 0,
      },
      call: (route, body, task) => cell.callJoin(route, body, task),
      tells: () => true,
      onCopy: (snapshotId) => cell.volumes.onCopy(snapshotId),
    });
    this.#counted(members.bucket, 'list', 's3:ListBucket');
    this.tenants.set(tenantId, { tenantId, cell, members, rules });
    const { record, operation } = newTenant(tenantId, this.clock.now(), this.shared.ids, spec);
    await this.table.reserveCell(
      cell.cell.id,
      tenantId,
      { members: 3, at: record.createdAt },
      tenantsPerCell,
    );
    await this.table.create({ ...record, cell: cell.cell.id });
    await this.table.putOperation(operation);
    await cell.dispatcher.enqueue(tenantId, 'create');
  }

  membersOf({ tenantId }: { readonly tenantId: string }): SimMembers {
    return this.tenants.get(tenantId)!.members;
  }

  /** The sweep, which has no tenant of its own, does not use the bucket. */
  objectsOf(tenantId: string | undefined): BackupObjects {
    return (tenantId === undefined ? undefined : this.membersOf({ tenantId }).bucket)!;
  }

  ensureAlarms(tenantId: string): Promise<unknown> {
    return this.alarms.ensure({ ...this.shared, store: this.store }, tenantId);
  }

  /** The members that vote and serve now, according to etcd and not to the control plane. */
  serving({ members }: SimulatedTenant) {
    return members.all().filter(({ state, task, disk }) => state === 'ready' && disk?.up && isWanted(task));
  }

  isRedundant = (tenant: SimulatedTenant): boolean => this.serving(tenant).length >= 3;

  /** Runs one invocation of a Lambda function. */
  async invoke<T>(run: (deadline: Date) => Promise<T>, timeoutMs: number): Promise<T> {
    const began = this.nowMs;
    this.account.work.invocations += 1;
    this.account.peakConcurrency = Math.max(this.account.peakConcurrency, ++this.#running);
    try {
      return await run(new Date(began + timeoutMs - 3_000));
    } finally {
      this.#running -= 1;
      this.account.work.lambdaMs += this.nowMs - began;
      if (this.nowMs - began > timeoutMs) this.account.timeouts += 1;
    }
  }

  async pass(ms: number): Promise<void> {
    let isOver = false;
    this.clock.at(ms, () => {
      isOver = true;
    });
    await this.clock.run(this.nowMs + ms + 1, () => !isOver);
  }

  #counted<T extends object>(port: T, method: keyof T, action: string): T {
    const original = (port[method] as (...args: unknown[]) => unknown).bind(port);
    const counted = async (...args: unknown[]) => {
      if (this.isLimited) this.account.request(action);
      return original(...args);
    };
    return Object.assign(port, { [method]: counted });
  }

  #nannies(): NannyClient {
    const decryptedAt = new Map<SimMembers, number>();
    const call =
      (method: keyof NannyClient) =>
      async (target: NannyTarget, ...args: unknown[]) => {
        const members = this.membersOf(target.tenant);
        // The client decrypts the tenant's key before its first call. This assumes that it never has it cached.
        if (this.isLimited && this.nowMs - (decryptedAt.get(members) ?? 0) > 1_000)
          this.account.request('kms:Decrypt');
        decryptedAt.set(members, this.nowMs);
        await this.clock.sleep(members.atAddress(target.ip)?.listens ? nannyLatencyMs : nannyTimeoutMs);
        return (members[method] as (...args: unknown[]) => unknown)(target, ...args);
      };
    return new Proxy({} as NannyClient, { get: (_, method: keyof NannyClient) => call(method) });
  }
}
