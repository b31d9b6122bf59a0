import { LeaseLostError, messageOf } from '../../contracts/lib/errors.ts';
import type { Observation } from '../engine/observe/observation.ts';
import type { Step } from '../engine/step.ts';
import type { FinalStep, FollowUp, Outcome } from '../engine/step-handler.ts';
import { perform, type StepContext } from '../engine/step-handler.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { checkAge } from '../safety/check-step.ts';
import { closeOperation, removeRecord } from './final-steps.ts';
import type { Observer } from './observe.ts';
import type { Pass } from './pass.ts';

/**
 * - a `FollowUp`: the loop can plan the next step.
 * - `stale`: the step did not run, because the observation is too old (S11).
 * - `failed`: the step is retried after the backoff.
 * - `ended`: the operation is over, and the lease is released or the record removed.
 */
export type StepResult = FollowUp | 'stale' | 'failed' | 'ended';

interface Planned {
  readonly step: Step;
  readonly observation: Observation;
  /** Whether this record leads to the same step. Another writer may change the record at any time. */
  readonly isPlannedFor: (tenant: TenantRecord) => boolean;
}

/** Performs one step, saves its result and writes it to the journal. */
export async function takeStep(
  pass: Pass,
  planned: Planned,
  observer: Pick<Observer, 'namesFailed'>,
): Promise<StepResult> {
  const { step, observation, isPlannedFor } = planned;
  const { deps, controller, held, journal } = pass;
  const now = deps.clock.now();
  const fresh = checkAge(observation, now);
  if (!fresh.allowed) {
    journal.refused(step.kind, fresh.rule, fresh.reason);
    return 'stale';
  }
  if (!isPlannedFor(held.tenant())) return {};
  const context = { tenant: held.tenant(), observation, now };
  const finalHandler = controller.finalHandlers?.[step.kind as FinalStep];
  if (finalHandler) await finalHandler(held, step as never, context);
  else if (step.kind === 'close-operation') await closeOperation(pass, step);
  else if (step.kind === 'remove-record') await removeRecord(pass);
  else return performAndSave(pass, planned, context, observer);
  return 'ended';
}

async function performAndSave(
  pass: Pass,
  { step, isPlannedFor }: Planned,
  context: StepContext,
  observer: Pick<Observer, 'namesFailed'>,
): Promise<StepResult> {
  const { controller, access, held, journal } = pass;
  try {
    // Close the operation before it leaves the record. After a crash in between, it is closed again.
    if (step.kind === 'end-remediation') await journal.close('succeeded', step.message);
    const outcome = await perform(controller.handlers, step, context);
    if (outcome.namesFailed !== undefined) observer.namesFailed(outcome.namesFailed);
    const { mutate, recordsWhatExists = false } = outcome;
    if (mutate === undefined || outcome.notYet !== undefined) return report(pass, step, outcome, context.now);
    // After a write conflict the step is planned again. If the plan differs, the loop goes on as after a crash.
    const saved = await held.save(
      (stored) => (recordsWhatExists || isPlannedFor(stored) ? mutate(stored) : undefined),
      { anyController: recordsWhatExists },
    );
    const isNews = access.shouldReport(saved) && (saved || outcome.event !== 'decided');
    return isNews ? report(pass, step, outcome, context.now) : outcome;
  } catch (error) {
    if (error instanceof LeaseLostError) throw error;
    await noteFailure(pass, step, messageOf(error), context);
    return 'failed';
  }
}

function report(
  { controller, held, journal }: Pass,
  step: Step,
  outcome: Outcome,
  startedAt: Date,
): StepResult {
  const { remediation } = held.tenant();
  if (remediation !== undefined && journal.isOf(held.tenant()) && controller.name === 'remediate')
    journal.retitle(remediation.kind);
  if (outcome.notYet !== undefined) {
    journal.waiting(step.kind, outcome.notYet);
  } else if (step.kind === 'end-remediation') {
    // The operation is closed, so only the timeline is written.
    journal.event('done', outcome.message);
  } else if (outcome.failure === undefined) {
    const member = 'member' in step ? step.member : undefined;
    journal.done(step.kind, outcome.message, startedAt, outcome.event, member);
  } else {
    journal.failed(step.kind, outcome.failure, startedAt);
    return 'failed';
  }
  return outcome;
}

async function noteFailure(
  { deps, access, held, journal }: Pass,
  step: Step,
  reason: string,
  { tenant, now: startedAt }: StepContext,
): Promise<void> {
  deps.log.warn(`${step.kind} failed`, { tenantId: tenant.tenantId, error: reason });
  const before = held.tenant();
  await held.save((stored) => access.withFailure(stored, `${step.kind}: ${reason}`, startedAt));
  const wasReported = access.isRepeatedFailure(before, held.tenant());
  // The journal detects a repeated failure by itself, but only within an operation.
  if (!wasReported || access.operationOf(tenant) !== undefined) journal.failed(step.kind, reason, startedAt);
}
