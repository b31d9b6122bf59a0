import { ControlPlaneError, LeaseLostError } from '../lib/errors.ts';
import { isDescriptorDue } from '../model/descriptor.ts';
import type { TenantRecord } from '../model/tenant.ts';
import { standAside } from '../operation/aside.ts';
import { controllerOf } from '../operation/controller-of.ts';
import { lastOf, mayBackUp } from '../plan/backup/turn.ts';
import type { Decision, Step, StepKind } from '../plan/step.ts';
import type { ControllerName } from '../ports.ts';
import { checkStep } from '../safety/check-step.ts';
import { checkFleet, noteHeld } from '../safety/storm.ts';
import { whyBlocked } from '../status/blocked.ts';
import { figuresInPass } from '../status/metrics.ts';
import type { Controller, ReconcileDeps } from './controller.ts';
import { endOverdue } from './end-overdue.ts';
import { type Journal, openJournal } from './journal.ts';
import { acquire, type HeldTenant } from './lease.ts';
import { createPolling, type Polling } from './poll.ts';
import { enqueueOnce, isComing } from './recheck.ts';
import { takeStep } from './take-step.ts';
import { holdWithoutLease } from './without-lease.ts';

const isItsTurn = ({ name: controller, withoutLease }: Controller, tenant: TenantRecord): boolean =>
  withoutLease === undefined ? controllerOf(tenant) === controller : withoutLease.mayWork(tenant);

export type PassResult =
  | 'gone'
  | 'not-now'
  | 'busy'
  | 'forwarded'
  | 'done'
  | 'waiting'
  | 'blocked'
  | 'taken-over';

/** A holder that is alive is done or waiting within seconds; one that died holds the lease a few seconds more. */
const busyRetrySeconds = 2;
const faultRetrySeconds = 5;
/** The alarm `blocked` needs a value in every minute. */
const blockedRetrySeconds = 45;
/** A wait that has lasted longer than a launch on Fargate is not about to end: the pass does not stay awake for it. */
const longWaitMs = 60_000;
/** A step is not begun with less than this left of the invocation. */
const stepRoomMs = 10_000;
/** The sweep's next pass over a tenant without work. */
const restMs = 60_000;
const changesWhatIsCached: readonly StepKind[] = [
  'launch-members',
  'stop-tasks',
  'drop-member',
  'launch-work',
  'retry-work',
  'end-work',
  'register-names',
  'deregister-names',
];

/**
 * One pass over one tenant: lease ▸ observe ▸ plan ▸ safety ▸ one idempotent step ▸ save, again and again while there
 * is progress, until `deadline`. Level-triggered: it needs nothing from the message but the name, so lost, doubled
 * and late messages are harmless. A crash anywhere is harmless too: the lease runs out, `nextCheckAt` lies just
 * behind it, and the next pass observes anew. A pass that cannot be served now is sent again, never dropped.
 */
export async function reconcile(
  deps: ReconcileDeps,
  controller: Controller,
  tenantId: string,
  deadline: Date,
): Promise<PassResult> {
  const acquired = controller.withoutLease
    ? await holdWithoutLease(deps, tenantId, controller.withoutLease)
    : await acquire(deps, tenantId, deps.ids.ulid(), controller.name);
  switch (acquired.kind) {
    case 'gone':
    case 'not-now':
      return acquired.kind;
    case 'other-controller':
      await deps.dispatcher.enqueue(tenantId, acquired.controller);
      return 'forwarded';
    case 'busy':
      await comeBack(deps, controller, acquired.tenant);
      return 'busy';
    case 'held':
      return withLease(deps, controller, acquired.held, deadline);
  }
}

async function withLease(
  deps: ReconcileDeps,
  controller: Controller,
  held: HeldTenant,
  deadline: Date,
): Promise<PassResult> {
  let journal: Journal | undefined;
  const startedAt = deps.clock.now();
  try {
    // While a function works on the tenant, the sweep may not come to end overdue operations.
    if ((await endOverdue(deps, held.tenant())) !== held.tenant()) await held.refresh();
    journal = await openJournal(deps, held.tenant(), controller.name);
    // Another function has closed it: that one died before it saved the record, or took over while this one stood
    // still.
    if (journal.wasClosed) await held.refresh();
    return await loop(deps, controller, held, journal, deadline);
  } catch (error) {
    if (error instanceof LeaseLostError) return 'taken-over';
    const passing = error instanceof ControlPlaneError && error.retryable;
    if (passing) {
      deps.log.warn(error.message, { tenantId: held.tenant().tenantId, code: error.code });
      return await requeue(deps, controller, held, faultRetrySeconds).then(
        () => 'waiting' as const,
        takenOver,
      );
    }
    // A bug or a missing permission: release the lease so that the next pass is not held up, and let the error be seen.
    journal?.failed('look', error instanceof Error ? error.message : String(error), startedAt);
    await held.release(new Date(deps.clock.now().getTime() + restMs)).catch(() => undefined);
    throw error;
  } finally {
    held.abandon();
    await journal?.flush();
  }
}

/** If the failure outlasted the lease, another function owns the tenant now, so this pass did not fail. */
function takenOver(error: unknown): 'taken-over' {
  if (error instanceof LeaseLostError) return 'taken-over';
  throw error;
}

async function loop(
  deps: ReconcileDeps,
  controller: Controller,
  held: HeldTenant,
  journal: Journal,
  deadline: Date,
): Promise<PassResult> {
  const observer = controller.observer();
  const timeLeft = (): number => deadline.getTime() - deps.clock.now().getTime();
  let observations = 0;
  // Every pass gets a second observation, which may include more sources than the first.
  const isLongWait = (): boolean => observations > 1 && journal.waitedMs() > longWaitMs;
  const polling = createPolling(
    deps.clock,
    controller,
    held,
    () => timeLeft() >= stepRoomMs && !isLongWait(),
  );
  const taken = new Set<string>();
  let isBlocked = false;
  let told = controller.withoutLease !== undefined;

  for (;;) {
    const tenant = held.tenant();
    if (!isItsTurn(controller, tenant))
      return controller.withoutLease ? 'not-now' : handOver(deps, held, controllerOf(tenant));

    // The API has begun another operation, or has ended this one: this journal must not write about the next one.
    if (!journal.isOf(tenant)) {
      if (!controller.withoutLease) return handOver(deps, held, controller.name);
      await deps.dispatcher.enqueue(tenant.tenantId, controller.name);
      return 'done';
    }

    const observation = await observer.observe(tenant);
    observations += 1;
    if (!told) deps.metrics?.tenant(tenant.tenantId, figuresInPass(tenant, observation, deps.clock.now()));
    told = true;
    const decision = controller.plan(tenant, observation, deps.clock.now());
    const obstacle = controller.withoutLease
      ? undefined
      : whyBlocked(tenant, observation, decision, deps.clock.now());
    if (obstacle !== undefined && !isBlocked) {
      deps.metrics?.fleet({ Blocked: 1 });
      deps.log.warn(`Blocked: ${obstacle}`, { tenantId: tenant.tenantId });
    }
    isBlocked ||= obstacle !== undefined;
    const comeAgainIn = (seconds: number) =>
      requeue(deps, controller, held, isBlocked ? Math.min(seconds, blockedRetrySeconds) : seconds);
    if (decision.kind !== 'step') {
      const result = await rest(deps, held, journal, decision, polling, comeAgainIn);
      if (result !== 'again') return result;
      continue;
    }

    const wanted = decision.step;
    const now = deps.clock.now();
    const zones = deps.cell.subnets.map((subnet) => subnet.zone);
    const alone = checkStep({ step: wanted, tenant, observation, now, zones });
    const verdict = alone.allowed ? await checkFleet(deps, wanted, tenant, now) : alone;
    if (alone.allowed && noteHeld(tenant, wanted, verdict)) {
      await held.save((stored) => noteHeld(stored, wanted, verdict));
    }
    if (!verdict.allowed) {
      journal.refused(wanted.kind, verdict.rule, verdict.reason);
      await comeAgainIn(60);
      return 'blocked';
    }
    // The same step on the same record again: the world has not caught up yet, or two steps undo each other. Do not spin.
    const again = taken.has(signatureOf(tenant, wanted));
    if ((again && !(await polling.pause('again'))) || timeLeft() < stepRoomMs) {
      await requeue(
        deps,
        controller,
        held,
        controller.repeatSeconds?.(tenant, now) ?? (isLongWait() ? faultRetrySeconds : 1),
      );
      return 'waiting';
    }
    await held.ensure();
    const outcome = await takeStep(deps, held, journal, wanted, controller, observation, observer);
    if (outcome === 'old') {
      observer.forget();
      continue;
    }
    if (outcome === 'ended') {
      // The sweep would come only in minutes. A new cluster has no backup until then, and the backup function may have
      // more to do than the operation that is done.
      const unsaved = mayBackUp(tenant) && lastOf(tenant) === undefined;
      const isUndescribed = controller.name === 'delete' || isDescriptorDue(held.tenant(), now);
      if (controller.withoutLease || unsaved || isUndescribed)
        await deps.dispatcher.enqueue(tenant.tenantId, 'backup');
      return 'done';
    }
    if (outcome === 'failed') {
      const { until } =
        (controller.withoutLease ? controller.withoutLease.failure(held.tenant()) : held.tenant().backoff) ??
        {};
      await comeAgainIn(secondsUntil(until, deps.clock.now()));
      return 'waiting';
    }
    if (changesWhatIsCached.includes(wanted.kind)) observer.forget();
    if (!again) polling.startAnew();
    taken.add(signatureOf(held.tenant(), wanted));
  }
}

const signatureOf = ({ recordVersion }: TenantRecord, wanted: Step): string =>
  `${recordVersion} ${JSON.stringify(wanted)}`;

/** Nothing to do now: stay awake if it is worth it, else leave word when to look again. */
async function rest(
  deps: ReconcileDeps,
  held: HeldTenant,
  journal: Journal,
  decision: Exclude<Decision, { kind: 'step' }>,
  polling: Polling,
  comeAgainIn: (seconds: number) => Promise<void>,
): Promise<PassResult | 'again'> {
  switch (decision.kind) {
    case 'done':
      await held.release(new Date(deps.clock.now().getTime() + restMs));
      return 'done';
    case 'stand-aside': {
      journal.waiting(decision.name, decision.reason);
      const { operation } = held.tenant();
      await held.finish(
        (stored) => (stored.operation?.operationId === operation?.operationId ? standAside(stored) : stored),
        new Date(deps.clock.now().getTime() + restMs),
      );
      return 'done';
    }
    case 'blocked':
      journal.waiting('blocked', decision.reason);
      deps.log.error(decision.reason, { page: true, tenantId: held.tenant().tenantId });
      await comeAgainIn(decision.recheckSeconds);
      return 'blocked';
    case 'wait':
      journal.waiting(decision.name, decision.reason);
      if (decision.soon && (await polling.pause(decision.soon === 'record' ? 'record' : 'look')))
        return 'again';
      await comeAgainIn(decision.recheckSeconds);
      return 'waiting';
  }
}

/**
 * Another function holds the lease, and may have observed before the event that this pass is for: come back soon. One
 * message stands for all passes that met the same holder; otherwise duplicated messages would double with each round.
 */
async function comeBack(deps: ReconcileDeps, controller: Controller, tenant: TenantRecord): Promise<void> {
  await enqueueOnce(deps, tenant, controller.name, busyRetrySeconds);
}

/**
 * Leaves the tenant with word when to look again. When another message asks for an earlier pass anyway, no further message
 * is sent: else every doubled message would live as long as the operation.
 */
async function requeue(
  deps: ReconcileDeps,
  controller: Controller,
  held: HeldTenant,
  seconds: number,
): Promise<void> {
  const now = deps.clock.now();
  const tenant = held.tenant();
  const at = new Date(now.getTime() + seconds * 1000);
  const planned = controller.withoutLease ? tenant.recheckBeside : tenant.recheck;
  if (isComing(planned, controller.name, now, at)) return held.release(new Date(planned!.at));
  // Sent before the record is saved, so that the record never names a pass that does not come. The message is delayed:
  // by then the lease is released.
  await deps.dispatcher.enqueue(tenant.tenantId, controller.name, seconds);
  await held.release(at, { duty: controller.name, at: at.toISOString() });
}

async function handOver(
  deps: ReconcileDeps,
  held: HeldTenant,
  controller: ControllerName,
): Promise<PassResult> {
  const now = deps.clock.now().getTime();
  if (controller === 'sweep') {
    await held.release(new Date(now + restMs));
    return 'done';
  }
  await held.release(new Date(now));
  await deps.dispatcher.enqueue(held.tenant().tenantId, controller);
  return 'forwarded';
}

const secondsUntil = (time: string | undefined, now: Date): number =>
  time === undefined ? 1 : Math.max(1, Math.ceil((Date.parse(time) - now.getTime()) / 1000));
