import type { Observation } from '../engine/observe/observation.ts';
import type { Plan, Step, StepKind } from '../engine/step.ts';
import type { FinalStep, Handlers, HandlersFor, StepContext } from '../engine/step-handler.ts';
import type { ControllerName } from '../model/controller-name.ts';
import type { Mutation, TenantRecord } from '../model/record/tenant.ts';
import type { AccessFactory } from './access.ts';
import type { HeldTenant } from './lease.ts';
import type { Observer } from './observe.ts';

export type { ReconcileDeps } from './deps.ts';

/** The parts of the reconcile loop that differ between the functions. */
export interface Controller {
  readonly name: ControllerName;
  /** `exclusiveAccess` for a controller that changes the cluster, otherwise `concurrentAccess`. */
  readonly access: AccessFactory;
  readonly observer: () => Observer;
  readonly plan: Plan;
  readonly handlers: Handlers;
  /** Saved before the first observation: what the message that began the reconcile has told. */
  readonly news?: Mutation;
  /** Runs after each observation, however old it is. */
  readonly onObserved?: (tenant: TenantRecord, observation: Observation) => Promise<void>;
  /** Steps that end the reconcile. Their handlers save, and schedule the next one, by themselves. */
  readonly finalHandlers?: FinalHandlers;
  /** Its waits, refusals and failures stay out of the timeline. */
  readonly isSilent?: true;
  /** The total time that one reconcile may spend polling for changes that are expected within seconds. @default 3 s */
  readonly awakeMs?: number;
  /** A fixed polling interval. @default an interval that starts short and grows */
  readonly pollMs?: number;
  /** Seconds until the next reconcile if a step has had no visible effect yet. @default 1 s */
  readonly repeatSeconds?: (tenant: TenantRecord, now: Date) => number;
}

/** A controller whose plan returns only the steps `Kinds`, and which has a handler for each of them. */
export interface ControllerFor<Kinds extends StepKind> extends Controller {
  readonly plan: Plan<Kinds>;
  readonly handlers: HandlersFor<Kinds>;
}

type FinalHandlers = {
  readonly [K in FinalStep]?: (
    held: HeldTenant,
    step: Extract<Step, { kind: K }>,
    context: StepContext,
  ) => Promise<void>;
};
