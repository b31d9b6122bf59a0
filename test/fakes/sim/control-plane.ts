import type { Log } from '../../../contracts/lib/log.ts';
import type { SourceBucket } from '../../../lambdas/engine/ports/buckets.ts';
import type { Ids } from '../../../lambdas/engine/ports/clock.ts';
import type { Dispatcher } from '../../../lambdas/engine/ports/dispatcher.ts';
import type { MetricSink } from '../../../lambdas/engine/ports/metrics.ts';
import type { NannyClient } from '../../../lambdas/engine/ports/nanny.ts';
import type { Decision } from '../../../lambdas/engine/step.ts';
import { versionGate } from '../../../lambdas/features/1-cluster/versions/gate.ts';
import { noteRetirements } from '../../../lambdas/features/3-maintenance/repair/sweep/retirement.ts';
import { rebuild } from '../../../lambdas/features/4-lifecycle/rebuild/steps/rebuild.ts';
import { backupController, reconcileBackups } from '../../../lambdas/functions/backup/controller.ts';
import { createController } from '../../../lambdas/functions/create/controller.ts';
import { deleteController } from '../../../lambdas/functions/delete/controller.ts';
import { answer } from '../../../lambdas/functions/join/route.ts';
import { patchController } from '../../../lambdas/functions/patch/controller.ts';
import { remediateController } from '../../../lambdas/functions/remediate/controller.ts';
import { restoreController } from '../../../lambdas/functions/restore/controller.ts';
import { scaleController } from '../../../lambdas/functions/scale/controller.ts';
import { sweepTenant } from '../../../lambdas/functions/sweep/controller.ts';
import { sweepRound } from '../../../lambdas/functions/sweep/invocation.ts';
import type { ControllerName } from '../../../lambdas/model/controller-name.ts';
import type { TaskView } from '../../../lambdas/model/task.ts';
import { reconcile } from '../../../lambdas/reconciler/reconcile.ts';
import { countingIds } from '../counting-ids.ts';
import { FakeKeyVault } from '../fake-key-vault.ts';
import { createFakePki } from '../fake-pki.ts';
import { FakeStorageAccess } from '../fake-storage-access.ts';
import { InMemoryDescriptors } from '../in-memory-descriptors.ts';
import type { InMemoryNameRegistry } from '../in-memory-name-registry.ts';
import type { InMemoryTenantStore } from '../in-memory-tenant-store.ts';
import { simCell } from './cell.ts';
import type { SimBucket } from './sim-bucket.ts';
import { type SimEcs, type SimTask, stoppedView } from './sim-ecs.ts';
import type { SimVolumes } from './sim-volumes.ts';
import type { VirtualClock } from './virtual-clock.ts';

/** Time-out of the functions that reconcile tenants: `passTimeout` in lib/constructs/controller-queues.ts. */
export const reconcileTimeoutMs = 60_000;
/**
 * Time-out of the join function, and of a nanny that waits for its answer (lib/constructs/cell-functions.ts,
 * node-image/src/control-plane/join-client.ts).
 */
const joinTimeoutMs = 15_000;
/**
 * SQS delivers a message again this long after a function that died took it. It gives up after `maxReceives`
 * deliveries.
 */
const visibilityMs = 360_000;
const maxReceives = 5;

export type FunctionName = ControllerName | 'join' | 'round';
export interface Caller {
  /** Last part of its task's ARN. */
  readonly session: string;
  readonly sourceIp: string;
}
export const callerOf = ({ taskArn, ip }: SimTask): Caller => ({
  session: taskArn.split('/').at(-1)!,
  sourceIp: ip,
});

export interface ControlPlaneOptions {
  readonly clock: VirtualClock;
  readonly store: InMemoryTenantStore;
  readonly names: InMemoryNameRegistry;
  readonly ecs: SimEcs;
  readonly volumes: SimVolumes;
  readonly nannies: (tenantId: string) => NannyClient;
  readonly bucket: (tenantId: string) => SimBucket;
  /** Lifetime of a tenant's certificate authority. @default ten years */
  readonly authorityLifeMs?: number | undefined;
  /** When the first round of the sweep begins; the others follow each minute. */
  readonly firstRoundMs: number;
  /** ECS also sends an event when a container exits, before its task is STOPPED. */
  readonly reportsExits?: boolean;
  /** ECS also sends an event when a task begins to stop. */
  readonly reportsStopping?: boolean | undefined;
  /** Replaces the interval at which a waiting controller observes again (engine/poll.ts). */
  readonly pollMs?: number | undefined;
  /** The ports as one invocation of a function has them. */
  readonly invocation: <T extends Record<string, object>>(
    ports: T,
    name: FunctionName,
    timeoutMs: number,
  ) => T;
  /**
   * Delay of each copy of a message, ms. Without a copy the message is lost.
   * @param waiting messages that wait in queues
   */
  readonly deliveries: (waiting: number) => readonly number[];
  /** A message is sent. @returns what its receiver does. @default a reconcile */
  readonly sent?: (tenantId: string, duty: ControllerName) => () => Promise<unknown>;
  /** A controller other than the backups' has decided, and has not acted yet. */
  readonly decided?: (tenantId: string, decision: Decision) => void;
  /** A function has thrown. */
  readonly failed: (tenantId: string, error: unknown) => void;
  /** The join function has answered 500. The reason is in its log. */
  readonly joinFailed?: (tenantId: string, route: string) => void;
  readonly log: Log;
  readonly metrics: MetricSink;
}

/** Every function of the control plane as Lambda would run it, with its queues, its schedule and its events. */
export class ControlPlane {
  readonly ids: Ids = countingIds();
  readonly vault = new FakeKeyVault();
  readonly descriptors = new InMemoryDescriptors();
  /** Buckets of other deployments, by name. */
  readonly sources = new Map<string, SourceBucket>();
  readonly storage;
  readonly pki;
  looks = 0;
  /** Tenants whose alarms were asked for: there is no CloudWatch in this world. */
  readonly alarmLooks: string[] = [];
  /** When each message that waits in a queue was sent. */
  readonly #sent = new Set<{ readonly at: number }>();
  readonly #o: ControlPlaneOptions;

  constructor(options: ControlPlaneOptions) {
    this.#o = options;
    const { clock, ecs, volumes } = options;
    this.storage = new FakeStorageAccess(clock);
    this.pki = createFakePki(clock, options.authorityLifeMs);
    ecs.onLaunched = (task, { volume }) => void (volume === 'ebs' && volumes.attach(task));
    ecs.onStopped = (task) => {
      volumes.release(task);
      const { tenantId } = task;
      this.#send(tenantId, () => this.look(tenantId, 'sweep', [stoppedView(task)]), 0);
    };
    const sendEvent = ({ tenantId }: SimTask) => this.#send(tenantId, () => this.look(tenantId, 'sweep'), 0);
    if (options.reportsStopping) ecs.onStopping = sendEvent;
    if (options.reportsExits) ecs.onExited = sendEvent;
    const everyMinute = (): void => {
      clock.at(60_000, everyMinute);
      const { store, log } = options;
      const ports = { store, volumes, runtime: ecs, dispatcher: this.dispatcher, clock, ids: this.ids, log };
      const deps = {
        ...options.invocation(ports, 'round', reconcileTimeoutMs),
        cell: simCell,
        metrics: options.metrics,
        gate: versionGate,
        registry: { list: async () => [] },
      };
      // The deadline has passed, so the round does not work on a fleet patch.
      sweepRound(deps, clock.now()).catch((error: unknown) => options.failed('', error));
    };
    clock.at(options.firstRoundMs, everyMinute);
  }

  /** How many messages wait in queues that were sent at or after this time. */
  pending(since = 0): number {
    return [...this.#sent].filter(({ at }) => at >= since).length;
  }

  readonly dispatcher: Dispatcher = {
    // No upgrade of this fleet is in progress.
    enqueueFleet: async () => undefined,
    enqueue: async (tenantId, duty, delaySeconds = 0) => {
      if (duty === 'alarms') {
        this.alarmLooks.push(tenantId);
        return;
      }
      const received = this.#o.sent?.(tenantId, duty) ?? (() => this.look(tenantId, duty));
      this.#send(tenantId, received, delaySeconds);
    },
  };

  /** @param body a text is sent as it is */
  async callJoin(route: string, body: unknown, caller: Caller): Promise<{ status: number; body: unknown }> {
    const { tenantId = '' } = body as { tenantId?: string };
    const { session, sourceIp } = caller;
    const userArn = `arn:aws:sts::000000000000:assumed-role/TaskRole/${session}`;
    try {
      const { statusCode, body: text } = await answer(
        {
          ...this.#o.invocation(this.#ports(tenantId), 'join', joinTimeoutMs),
          cell: simCell,
          metrics: this.#o.metrics,
        },
        {
          path: `/${route}`,
          httpMethod: 'POST',
          body: typeof body === 'string' ? body : JSON.stringify(body),
          requestContext: { requestId: 'request-1', identity: { userArn, sourceIp } },
        },
      );
      if (statusCode === 500) this.#o.joinFailed?.(tenantId, route);
      return { status: statusCode, body: JSON.parse(text) };
    } catch (error) {
      this.#o.failed(tenantId, error);
      return { status: 500, body: {} };
    }
  }

  /** One invocation of a queue's function, now. */
  async look(tenantId: string, duty: ControllerName, stopped: readonly TaskView[] = []): Promise<unknown> {
    this.looks += 1;
    const deps = {
      ...this.#o.invocation(this.#ports(tenantId), duty, reconcileTimeoutMs),
      cell: simCell,
      metrics: this.#o.metrics,
    };
    const deadline = new Date(deps.clock.now().getTime() + reconcileTimeoutMs - 3_000);
    if (duty === 'sweep') return sweepTenant(deps, tenantId, deadline, stopped);
    if (duty === 'backup') {
      const sourceOf = (bucket: string) => this.sources.get(bucket)!;
      return reconcileBackups({ ...deps, sourceOf }, backupController(deps), tenantId, deadline);
    }
    const work = {
      create: () => createController(deps),
      delete: () => deleteController(deps),
      scale: () => scaleController(deps),
      patch: () => patchController({ ...deps, gate: versionGate }),
      remediate: () => remediateController(deps),
      restore: () => restoreController(deps),
    }[duty as Exclude<ControllerName, 'sweep' | 'backup' | 'alarms'>]();
    const plan: typeof work.plan = (...inputs) => {
      const decision = work.plan(...inputs);
      this.#o.decided?.(tenantId, decision);
      return decision;
    };
    const { pollMs } = this.#o;
    return reconcile(deps, { ...work, plan, ...(pollMs && { pollMs }) }, tenantId, deadline);
  }

  /** Runs the restore function's part of `nanny rebuild` for one tenant. */
  rebuild(tenantId: string, dryRun = false) {
    return rebuild({ ...this.#ports(tenantId), cell: simCell }, { tenantId, dryRun, requestedBy: 'paula' });
  }

  #send(tenantId: string, received: () => Promise<unknown>, delaySeconds: number): void {
    for (const lateMs of this.#o.deliveries(this.#sent.size))
      this.#enqueue(tenantId, received, delaySeconds * 1_000 + lateMs, 1);
  }

  #enqueue(tenantId: string, received: () => Promise<unknown>, delayMs: number, times: number): void {
    const message = { at: this.#o.clock.now().getTime() };
    this.#sent.add(message);
    this.#o.clock.at(delayMs, () => {
      this.#sent.delete(message);
      received().catch((error: unknown) => {
        this.#o.failed(tenantId, error);
        if (times < maxReceives) this.#enqueue(tenantId, received, visibilityMs, times + 1);
      });
    });
  }

  /** AWS announces that it will stop a task. If the function dies, the notice is delivered again, as any message. */
  retire(task: SimTask, date: string, times = 1): void {
    const { tenantId, taskArn } = task;
    const deps = { ...this.#o.invocation(this.#ports(tenantId), 'sweep', reconcileTimeoutMs), cell: simCell };
    noteRetirements(deps, [{ taskArns: [taskArn], date }]).catch((error: unknown) => {
      this.#o.failed(tenantId, error);
      if (times < maxReceives) this.#o.clock.at(visibilityMs, () => this.retire(task, date, times + 1));
    });
  }

  #ports(tenantId: string) {
    const { store, names, clock, ecs, volumes, nannies, bucket } = this.#o;
    return {
      store,
      names,
      resolver: { addresses: (name: string) => names.addresses(name) },
      vault: this.vault,
      storage: this.storage,
      clock,
      ids: this.ids,
      runtime: ecs,
      volumes,
      nannies: nannies(tenantId),
      objects: bucket(tenantId),
      descriptors: this.descriptors,
      pki: this.pki,
      dispatcher: this.dispatcher,
      log: this.#o.log,
    };
  }
}
