import type { Mutation, TenantRecord } from '../model/record/tenant.ts';
import type { Observation } from './observe/observation.ts';
import type { Step, StepKind } from './step.ts';

/** What the loop has to do after a step, before it plans the next one. */
export interface FollowUp {
  /** The step has changed tasks or DNS records, which the observer caches. */
  readonly invalidates?: 'tasks' | 'names';
  /** The work continues in a new reconcile, whose lease has a higher fence. */
  readonly needsNewLease?: boolean;
  /** The backup function runs now, if the tenant may be backed up. */
  readonly wantsBackup?: boolean;
}

/** The result of a step handler. */
export interface Outcome extends FollowUp {
  /** Shown to users. Past tense. */
  readonly message: string;
  /** The kind of timeline event: `decided` for a choice, `none` to list the step only in its operation. @default done */
  readonly event?: 'decided' | 'done' | 'none';
  readonly mutate?: Mutation;
  /**
   * `mutate` only records a resource that now exists. It is saved even if another controller has become responsible
   * for the tenant (after a deletion, for example), so that this controller finds the resource.
   */
  readonly recordsWhatExists?: boolean;
  /**
   * Why the step cannot run yet, for example because a learner is behind. The operation shows this as a wait, not as a
   * failure. Nothing is saved, and the step is retried.
   */
  readonly notYet?: string;
  /** A Cloud Map error. The reconcile continues with the steps that do not need Cloud Map. */
  readonly namesFailed?: string;
  /** Part of the step failed. `mutate` records the part that succeeded, and the rest is retried after the backoff. */
  readonly failure?: string;
}

export interface StepContext {
  readonly tenant: TenantRecord;
  readonly observation: Observation;
  readonly now: Date;
}

/** The handler of one kind of step. It is idempotent and has side effects only through ports. */
export type StepHandler<K extends StepKind> = (
  step: Extract<Step, { kind: K }>,
  context: StepContext,
) => Promise<Outcome>;

/**
 * Handlers by step. Write `satisfies Handlers` after an object of handlers. A type annotation would hide from the
 * compiler which handlers the object has.
 */
export type Handlers = { readonly [K in StepKind]?: StepHandler<K> };

/** The steps that end a reconcile. The loop performs the first two for every controller (reconciler/final-steps.ts). */
export type FinalStep = 'close-operation' | 'remove-record' | 'record-health' | 'record-rest';

/** Has a handler for each of the steps `Kinds`. */
export type HandlersFor<Kinds extends StepKind> = Handlers & {
  readonly [K in Exclude<Kinds, FinalStep>]: StepHandler<K>;
};

export async function perform(handlers: Handlers, step: Step, context: StepContext): Promise<Outcome> {
  const handler = handlers[step.kind] as StepHandler<StepKind> | undefined;
  if (handler === undefined) throw new Error(`This function cannot perform the step ${step.kind}.`);
  return handler(step, context);
}

export const notYet = (reason: string): Outcome => ({ message: reason, notYet: reason });
