import type { Clock } from '../engine/ports/clock.ts';
import type { Step } from '../engine/step.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Controller } from './controller.ts';
import type { Journal } from './journal.ts';
import type { HeldTenant } from './lease.ts';
import { createPolling, type Polling } from './poll.ts';

/** A wait that has already lasted longer than a Fargate launch is unlikely to end soon, so it is not worth polling for. */
const longWaitMs = 60_000;
const longWaitRetrySeconds = 5;
/** A step starts only if the invocation has at least this much time left. */
const stepReserveMs = 10_000;

/** Keeps one reconcile within its deadline and prevents it from repeating a step in a tight loop. */
export interface Pacing {
  readonly pause: Polling['pause'];
  observed(): void;
  hasTimeForStep(): boolean;
  /** Whether the step already ran on this version of the record: its effect is not visible yet, or two steps undo each other. */
  isRepeat(tenant: TenantRecord, step: Step): boolean;
  stepTaken(step: Step, wasRepeat: boolean): void;
  /** The delay before the next reconcile when a step has to be postponed. */
  postponeSeconds(tenant: TenantRecord, now: Date): number;
}

export function createPacing(
  clock: Clock,
  controller: Pick<Controller, 'awakeMs' | 'pollMs' | 'repeatSeconds'>,
  held: HeldTenant,
  journal: Journal,
  deadline: Date,
): Pacing {
  const taken = new Set<string>();
  let observations = 0;
  const hasTimeForStep = (): boolean => deadline.getTime() - clock.now().getTime() >= stepReserveMs;
  // Every reconcile gets a second observation, which may include more sources than the first.
  const isLongWait = (): boolean => observations > 1 && journal.waitedMs() > longWaitMs;
  const polling = createPolling(clock, controller, held, () => hasTimeForStep() && !isLongWait());
  return {
    pause: polling.pause,
    observed() {
      observations += 1;
    },
    hasTimeForStep,
    isRepeat: (tenant, step) => taken.size > 0 && taken.has(signatureOf(tenant, step)),
    stepTaken(step, wasRepeat) {
      if (!wasRepeat) polling.startAnew();
      taken.add(signatureOf(held.tenant(), step));
    },
    postponeSeconds: (tenant, now) =>
      controller.repeatSeconds?.(tenant, now) ?? (isLongWait() ? longWaitRetrySeconds : 1),
  };
}

const signatureOf = ({ recordVersion }: TenantRecord, step: Step): string =>
  `${recordVersion} ${JSON.stringify(step)}`;
