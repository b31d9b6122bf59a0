import { ControlPlaneError, LeaseLostError, messageOf } from '../../contracts/lib/errors.ts';
import { isSameValue } from '../../contracts/lib/same-value.ts';
import { activityOf } from '../engine/activity-of.ts';
import { dispatch, dispatchOnce } from '../engine/dispatch.ts';
import type { Observation } from '../engine/observe/observation.ts';
import type { Decision, Step } from '../engine/step.ts';
import { deferCurrent } from '../features/1-cluster/operations/deferred.ts';
import { readClosedZone } from '../features/1-cluster/zones/steps.ts';
import { withStartFailure } from '../features/3-maintenance/membership/observe-start.ts';
import { endOverdue } from '../features/5-oversight/cancellation/steps.ts';
import { zonesOf } from '../model/cell.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { checkStep } from '../safety/check-step.ts';
import type { SafetyContext, Verdict } from '../safety/rule.ts';
import { checkFleet, noteHeld } from '../safety/storm.ts';
import type { PassResult } from './access.ts';
import type { Controller, ReconcileDeps } from './controller.ts';
import { saveDnsResults } from './dns-results.ts';
import { type Journal, openJournal, silentJournal } from './journal.ts';
import { createLookup } from './lookup.ts';
import type { Observer } from './observe.ts';
import { createPacing, type Pacing } from './pacing.ts';
import { finish, type Pass, requeue, reschedule, retryWithin } from './pass.ts';
import { retryAfterRefusal } from './refusal.ts';
import { type StepResult, takeStep } from './take-step.ts';

/** A live lease holder finishes or starts waiting within seconds. The lease of a crashed one expires a little later. */
const busyRetrySeconds = 2;
const transientRetrySeconds = 5;

/**
 * Reconciles one tenant: runs `loop` for as long as it makes progress, at most until `deadline`.
 *
 * Reconciling is level-triggered. It needs only the tenant's name, so lost, duplicate and late messages are harmless.
 * After a crash the lease expires, `nextCheckAt` becomes due, and the next reconcile starts from a new observation.
 */
export async function reconcile(
  deps: ReconcileDeps,
  controller: Controller,
  tenantId: string,
  deadline: Date,
): Promise<PassResult> {
  const access = controller.access(deps, controller.name);
  const acquired = await access.acquire(tenantId);
  switch (acquired.kind) {
    case 'gone':
    case 'not-now':
      return acquired.kind;
    case 'other-controller':
      await dispatch(deps, acquired.tenant, deps.clock.now(), { kind: 'changed' });
      return 'forwarded';
    case 'busy':
      // The lease holder may have observed the tenant before the event that triggered this reconcile.
      await dispatchOnce(deps, acquired.tenant, {
        kind: 'retry',
        controller: controller.name,
        seconds: busyRetrySeconds,
      });
      return 'busy';
    case 'held':
      return runLoop({ deps, controller, access, held: acquired.held }, deadline);
  }
}

/** The state of the loop that lasts from one round to the next. */
interface Loop extends Pass {
  readonly observer: Observer;
  readonly pacing: Pacing;
  readonly lookUp: ReturnType<typeof createLookup>;
}

/** `again`: the loop has another round. */
type RoundResult = PassResult | 'again';

async function loop(pass: Pass, deadline: Date): Promise<PassResult> {
  const { deps, controller, held, journal } = pass;
  const observer = controller.observer();
  const pacing = createPacing(deps.clock, controller, held, journal, deadline);
  // Backups do not depend on DNS.
  const lookUp = createLookup(
    controller.name === 'backup' ? undefined : deps.resolver,
    deps.cell,
    deps.clock,
  );
  for (;;) {
    const result = await round({ ...pass, observer, pacing, lookUp });
    if (result !== 'again') return result;
  }
}

async function round(pass: Loop): Promise<RoundResult> {
  const { deps, controller, access, held, journal, observer, pacing } = pass;

  // 1. Confirm that this controller is still responsible for the tenant, and for the same operation.
  const known = held.tenant();
  if (!access.isResponsible(known)) return access.passOn(held);
  if (!journal.isOf(known)) return access.restart(held);

  // 2. Observe the cluster. If a change in Cloud Map has ended or a new member fails, record that and observe again.
  const [seen, lookup] = await Promise.all([observer.observe(known), pass.lookUp(known)]);
  const observation: Observation = lookup ? { ...seen, lookup } : seen;
  await controller.onObserved?.(known, observation);
  if (observation.dnsResults !== undefined) {
    await saveDnsResults(pass, known, observation.dnsResults, observer);
    return 'again';
  }
  if (await saveStartFailure(pass, observation)) return 'again';
  const tenant = await access.monitor.observed(known, observation, pass);
  if (tenant === undefined) return 'again';
  pacing.observed();

  // 3. Plan the next step. If there is none, poll or end the reconcile.
  const plannedAt = deps.clock.now();
  const decision = controller.plan(tenant, observation, plannedAt);
  access.monitor.planned(tenant, observation, decision);
  if (decision.kind !== 'step') return idle(pass, decision);

  // 4. Check that the step is safe for the tenant and for the fleet, and that it can run now.
  if (await hasClosedZoneChanged(pass, tenant)) return 'again';
  const { step } = decision;
  const context = { step, tenant, observation, now: deps.clock.now(), zones: zonesOf(deps.cell) };
  const verdict = await check(pass, context);
  if (!verdict.allowed) {
    journal.refused(step.kind, verdict.rule, verdict.reason);
    await retryAfterRefusal(pass, verdict.rule);
    return 'blocked';
  }
  const isRepeat = pacing.isRepeat(tenant, step);
  if ((isRepeat && !(await pacing.pause('again'))) || !pacing.hasTimeForStep()) {
    await requeue(pass, pacing.postponeSeconds(tenant, context.now));
    return 'waiting';
  }

  // 5. Perform the step and save its result.
  await held.ensure();
  const isPlannedFor = (stored: TenantRecord): boolean =>
    stored === tenant ||
    (journal.isOf(stored) &&
      isSameValue(controller.plan(stored, observation, plannedAt), decision) &&
      checkStep({ ...context, tenant: stored }).allowed);
  const result = await takeStep(pass, { step, observation, isPlannedFor }, observer);
  return afterStep(pass, step, result, isRepeat);
}

/**
 * A closed zone makes members leave, and exempts their repairs from the storm stop. An operator may reopen it during a
 * reconcile, so the record's copy is brought up to date before each step.
 */
async function hasClosedZoneChanged({ deps, held }: Pass, tenant: TenantRecord): Promise<boolean> {
  if (tenant.zones?.closed === undefined) return false;
  const withZone = await readClosedZone(deps.fleet ?? deps.store);
  if (withZone(tenant) === undefined) return false;
  await held.save(withZone);
  return true;
}

async function check({ deps, held }: Pass, context: SafetyContext): Promise<Verdict> {
  const ofTenant = checkStep(context);
  if (!ofTenant.allowed) return ofTenant;
  const verdict = await checkFleet(deps, context);
  if (noteHeld(context, verdict)) await held.save((tenant) => noteHeld({ ...context, tenant }, verdict));
  return verdict;
}

async function afterStep(
  pass: Loop,
  step: Step,
  result: StepResult,
  wasRepeat: boolean,
): Promise<RoundResult> {
  const { deps, access, held, observer, pacing } = pass;
  switch (result) {
    case 'stale':
      observer.forget();
      return 'again';
    case 'failed':
      await retryWithin(pass, secondsUntil(access.backoffUntil(held.tenant()), deps.clock.now()));
      return 'waiting';
    case 'ended':
      return 'done';
  }
  if (result.needsNewLease) return access.restart(held);
  if (result.wantsBackup && activityOf(held.tenant()).isBackedUp)
    await dispatch(deps, held.tenant(), deps.clock.now(), { kind: 'wanted', controller: 'backup' });
  if (result.invalidates !== undefined) observer.forget(result.invalidates);
  pacing.stepTaken(step, wasRepeat);
  return 'again';
}

/** @returns whether the record has changed */
async function saveStartFailure(
  { deps, controller, held }: Pass,
  observation: Observation,
): Promise<boolean> {
  // Controllers without the lease start no members.
  if (controller.name === 'backup' || controller.name === 'sweep') return false;
  const note = (tenant: TenantRecord) => withStartFailure(tenant, observation, deps.clock.now());
  const before = held.tenant();
  if (note(before) !== undefined) await held.save(note);
  return held.tenant().recordVersion !== before.recordVersion;
}

/** Opens the journal, runs the loop and handles its errors. The lease is never renewed after this returns. */
async function runLoop(pass: Omit<Pass, 'journal'>, deadline: Date): Promise<PassResult> {
  const { deps, controller, access, held } = pass;
  let journal: Journal | undefined;
  const startedAt = deps.clock.now();
  try {
    if ((await endOverdue(deps, held.tenant())) !== held.tenant()) await held.refresh();
    const withZone = await readClosedZone(deps.fleet ?? deps.store);
    await held.save((stored) => {
      const told = controller.news?.(stored);
      return withZone(told ?? stored) ?? told;
    });
    journal = controller.isSilent
      ? silentJournal
      : await openJournal(deps, held.tenant(), access.operationOf);
    // Another invocation closed the operation. It either crashed before saving the record or took over from this one.
    if (journal.wasClosed) await held.refresh();
    return await loop({ ...pass, journal }, deadline);
  } catch (error) {
    if (error instanceof LeaseLostError) return 'taken-over';
    if (error instanceof ControlPlaneError && error.retryable) {
      deps.log.warn(error.message, { tenantId: held.tenant().tenantId, code: error.code });
      return await requeue(pass, transientRetrySeconds).then(() => 'waiting' as const, takenOver);
    }
    // A bug or a missing permission. Release the lease so that the next reconcile is not delayed, and rethrow.
    journal?.failed('look', messageOf(error), startedAt);
    await reschedule(deps, held, { kind: 'idle' }).catch(() => undefined);
    throw error;
  } finally {
    held.abandon();
    await journal?.flush();
  }
}

/** If a transient failure outlasted the lease, another invocation has the tenant now, and this one has not failed. */
function takenOver(error: unknown): 'taken-over' {
  if (error instanceof LeaseLostError) return 'taken-over';
  throw error;
}

/** Handles a decision that is not a step. @returns `again` after a pause, if the loop should observe again */
async function idle(pass: Loop, decision: Exclude<Decision, { kind: 'step' }>): Promise<RoundResult> {
  const { deps, held, journal, pacing } = pass;
  switch (decision.kind) {
    case 'done':
      await reschedule(deps, held, { kind: 'idle' });
      return 'done';
    case 'defer': {
      journal.waiting(decision.name, decision.reason);
      const { operation } = held.tenant();
      await finish(pass, (stored) =>
        stored.operation?.operationId === operation?.operationId ? deferCurrent(stored) : stored,
      );
      return 'done';
    }
    case 'blocked':
      if (!journal.isWaitingFor('blocked')) journal.event('seen', `Blocked: ${decision.reason}`);
      journal.waiting('blocked', decision.reason);
      deps.log.error(decision.reason, { page: true, tenantId: held.tenant().tenantId });
      await retryWithin(pass, decision.recheckSeconds);
      return 'blocked';
    case 'wait':
      journal.waiting(decision.name, decision.reason);
      if (decision.soon && (await pacing.pause(decision.soon === 'record' ? 'record' : 'look')))
        return 'again';
      await retryWithin(pass, decision.recheckSeconds);
      return 'waiting';
  }
}

const secondsUntil = (time: string | undefined, now: Date): number =>
  time === undefined ? 1 : Math.max(1, Math.ceil((Date.parse(time) - now.getTime()) / 1000));
