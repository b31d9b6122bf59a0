import { type Priority, withinBudget } from '../../lambdas/adapters/api-budget.ts';
import { callAws } from '../../lambdas/adapters/aws-errors.ts';
import type { Dispatcher } from '../../lambdas/engine/ports/dispatcher.ts';
import type { MetricSink } from '../../lambdas/engine/ports/metrics.ts';
import { type BatchAnswer, serveQueue } from '../../lambdas/engine/queue.ts';
import { versionGate as gate } from '../../lambdas/features/1-cluster/versions/gate.ts';
import { backupController, reconcileBackups } from '../../lambdas/functions/backup/controller.ts';
import { createController } from '../../lambdas/functions/create/controller.ts';
import { answer } from '../../lambdas/functions/join/route.ts';
import { patchController } from '../../lambdas/functions/patch/controller.ts';
import { remediateController } from '../../lambdas/functions/remediate/controller.ts';
import { sweepBatch, sweepRound } from '../../lambdas/functions/sweep/invocation.ts';
import { priorityOf } from '../../lambdas/model/api-limits.ts';
import type { Cell } from '../../lambdas/model/cell.ts';
import type { TaskView } from '../../lambdas/model/task.ts';
import { reconcile } from '../../lambdas/reconciler/reconcile.ts';
import { batchSizeOf, queueConcurrency } from '../../lib/concurrency.ts';
import { simCell } from '../../test/fakes/sim/cell.ts';
import { callerOf, reconcileTimeoutMs } from '../../test/fakes/sim/control-plane.ts';
import { isAlive, noCapacity, SimEcs, type SimTask, stoppedView } from '../../test/fakes/sim/sim-ecs.ts';
import { SimVolumes } from '../../test/fakes/sim/sim-volumes.ts';
import type { CellHost } from './host.ts';
import { Queue } from './queue.ts';
import { limitedNames, limitedRuntime, limitedVolumes, requestsOf } from './services.ts';

/**
 * Fargate's times for our image (local/services/ecs/launch-times.ts). AWS publishes no time for the end of a task: the
 * nanny exits within seconds, and the rest is an assumption for releasing the network interface and the volume.
 */
export const taskTimes = { startMs: 25_000, stopMs: 15_000, endMs: 10_000 };
/** ECS lists a stopped task for "at least one hour" (API reference, ListTasks). */
const listedMs = 3_600_000;

type QueueName = 'create' | 'sweep' | 'patch' | 'remediate' | 'urgent' | 'backup' | 'alarms';

/** One cell: its ECS cluster, its queues, its schedule, and the product's functions behind them. */
export class SimulatedCell {
  readonly ecs: SimEcs;
  readonly volumes: SimVolumes;
  readonly dispatcher: Dispatcher;
  readonly queues: Readonly<Record<QueueName, Queue>>;
  cell: Cell;
  readonly #fleet: CellHost;
  readonly #metrics: MetricSink;
  readonly #ports = new Map<string, ReturnType<SimulatedCell['portsWith']>>();

  constructor(fleet: CellHost, id: string, firstRoundMs: number) {
    const { clock } = fleet;
    this.#fleet = fleet;
    this.cell = { ...simCell, id };
    this.#metrics = fleet.alarms.sink(id);
    this.ecs = new SimEcs(clock, {
      launching: ({ zone }) => {
        if (zone === fleet.deadZone) throw noCapacity();
      },
    });
    this.volumes = new SimVolumes({ clock, contentOf: (task) => fleet.membersOf(task).contentOf(task) });
    this.ecs.onLaunched = (task) => {
      this.volumes.attach(task);
      fleet.onLaunched(task);
    };
    this.ecs.onRunning = (task) => fleet.membersOf(task).running(task);
    this.ecs.onEnded = (task) => fleet.membersOf(task).ended(task);
    this.ecs.onStopped = (task) => {
      this.volumes.release(task);
      this.queues.sweep.send(taskEvent(stoppedView(task)));
      clock.at(listedMs, () => this.ecs.tasks.delete(task.taskArn));
    };
    this.dispatcher = {
      enqueue: async (tenantId, controller, seconds, { urgent = false } = {}) =>
        this.queues[urgent ? 'urgent' : (controller as QueueName)].send({ tenantId }, seconds),
      enqueueFleet: async () => this.queues.sweep.send({ fleet: 'patch' }),
    };
    const queue = (name: QueueName): [QueueName, Queue] => [
      name,
      new Queue({
        clock,
        concurrency: queueConcurrency[name],
        batchSize: batchSizeOf(name),
        invoke: (batch) => fleet.invoke((deadline) => this.#serve(name, batch, deadline), reconcileTimeoutMs),
        onDeadLetter: (body) =>
          fleet.problems.push(`a message of the queue ${name} failed five times: ${body}`),
      }),
    ];
    const names = ['create', 'sweep', 'patch', 'remediate', 'urgent', 'backup', 'alarms'] as const;
    this.queues = Object.fromEntries(names.map(queue)) as Record<QueueName, Queue>;
    const round = (): void => {
      clock.at(60_000, round);
      const run = (deadline: Date) =>
        sweepRound({ ...this.#deps('routine'), registry: { list: async () => [] } }, deadline);
      fleet
        .invoke(run, reconcileTimeoutMs)
        .catch((error: unknown) => fleet.log.error('The round failed.', { error }));
    };
    clock.at(firstRoundMs, round);
  }

  memberTasks(): SimTask[] {
    return [...this.ecs.tasks.values()].filter((task) => isAlive(task) && !task.isWorker);
  }

  /** A nanny calls the join function. */
  async callJoin(route: string, body: unknown, task: SimTask): Promise<unknown> {
    const { session, sourceIp } = callerOf(task);
    const identity = { userArn: `arn:aws:sts::000000000000:assumed-role/TaskRole/${session}`, sourceIp };
    const event = {
      path: `/${route}`,
      httpMethod: 'POST',
      body: JSON.stringify(body),
      requestContext: { requestId: 'r', identity },
    };
    const answered = await this.#fleet.invoke(
      () => answer(this.#deps('urgent', task.tenantId), event),
      15_000,
    );
    return answered.statusCode === 200 ? JSON.parse(answered.body) : undefined;
  }

  #serve(name: QueueName, batch: { Records: unknown }, deadline: Date): Promise<BatchAnswer> {
    if (name === 'sweep') return sweepBatch(this.#deps('routine'), batch, deadline);
    return serveQueue(batch, this.#fleet.log, (tenantId) => {
      const deps = this.#deps(name === 'urgent' ? 'urgent' : priorityOf(name), tenantId);
      switch (name) {
        case 'alarms':
          return this.#fleet.ensureAlarms(tenantId);
        case 'backup':
          return reconcileBackups(
            { ...deps, sourceOf: noSource },
            backupController(deps),
            tenantId,
            deadline,
          );
        case 'create':
          return reconcile(deps, createController(deps), tenantId, deadline);
        case 'patch':
          return reconcile(deps, patchController(deps), tenantId, deadline);
        default:
          return reconcile(deps, remediateController(deps), tenantId, deadline);
      }
    });
  }

  #deps(priority: Priority, tenantId?: string) {
    const fleet = this.#fleet;
    const key = fleet.isLimited ? priority : 'unlimited';
    const ports = this.#ports.get(key) ?? this.portsWith(fleet.isLimited ? priority : undefined);
    this.#ports.set(key, ports);
    return { ...ports, cell: this.cell, objects: fleet.objectsOf(tenantId) };
  }

  /** @param priority undefined while the fleet is being created, when no limits apply */
  portsWith(priority: Priority | undefined) {
    const fleet = this.#fleet;
    const { clock, store } = fleet;
    const metrics = this.#metrics;
    const call = priority === undefined ? callAws : withinBudget({ store, clock, priority, metrics });
    const request =
      priority === undefined ? async () => undefined : requestsOf(call, () => fleet.account, clock);
    return {
      ...fleet.shared,
      store,
      clock,
      metrics,
      gate,
      dispatcher: this.dispatcher,
      runtime: limitedRuntime(this.ecs, request),
      volumes: limitedVolumes(this.volumes, request),
      names: limitedNames(fleet.names, request),
    };
  }
}

function noSource(): never {
  throw new Error('No tenant of this fleet comes from another deployment.');
}

const taskEvent = ({ tenantId, stoppedAt, ...task }: TaskView) => ({
  'detail-type': 'ECS Task State Change',
  detail: { ...task, startedBy: `etcd-nanny/${tenantId}`, stoppedAt: new Date(stoppedAt!).toISOString() },
});
