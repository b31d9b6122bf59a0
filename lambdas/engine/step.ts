import type { SweepResult } from '../features/5-oversight/triage/sweep-result.ts';
import type { RestoreReport } from '../model/record/restore-source.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Observation } from './observe/observation.ts';
import type { BackupStepDefinition } from './steps/backup.ts';
import type { CertificateStepDefinition } from './steps/certificates.ts';
import type { ConsistencyStepDefinition } from './steps/consistency.ts';
import type { HandoverStepDefinition } from './steps/handover.ts';
import type { LifecycleStepDefinition } from './steps/lifecycle.ts';
import type { MemberStepDefinition } from './steps/members.ts';
import type { RepairStepDefinition } from './steps/repair.ts';
import type { WorkerStepDefinition } from './steps/worker.ts';

/**
 * One idempotent step. Repeating it after a crash must reach the same state, and performing it after the record has
 * moved on must change nothing.
 */
export type Step =
  | MemberStepDefinition
  | LifecycleStepDefinition
  | HandoverStepDefinition
  | CertificateStepDefinition
  | RepairStepDefinition
  | ConsistencyStepDefinition
  | WorkerStepDefinition
  | BackupStepDefinition
  /** Closes the finished operation and removes it from the record. */
  | {
      readonly kind: 'close-operation';
      readonly message: string;
      readonly failed?: boolean;
      readonly report?: RestoreReport;
    }
  | { readonly kind: 'remove-record' }
  /** The sweep's steps. They change only the record. */
  | { readonly kind: 'record-health'; readonly result: SweepResult }
  | { readonly kind: 'record-rest' };

export type StepKind = Step['kind'];

type StepByKind = { [S in Step as S['kind']]: S };

/** The result of a plan. `Kinds` are the steps that the plan may return (step-sets.ts); `never` if it only waits. */
export type Decision<Kinds extends StepKind = StepKind> =
  | { readonly kind: 'step'; readonly step: StepByKind[Kinds] }
  /** Nothing to do until something changes. `recheckSeconds`: when to check again if no message arrives. */
  | {
      readonly kind: 'wait';
      /** Stable name for the timeline of the operation, e.g. `wait-for-members`. */
      readonly name: string;
      readonly reason: string;
      readonly recheckSeconds: number;
      /**
       * The reconcile polls, because the change is expected within a few seconds. `record`: another function writes the
       * change to the record, so only the record has to be polled.
       */
      readonly soon?: boolean | 'record';
    }
  /** Defers the operation until the maintenance window, so that it blocks nothing else (features/1-cluster/operations/deferred.ts). */
  | { readonly kind: 'defer'; readonly name: string; readonly reason: string }
  | { readonly kind: 'done' }
  | { readonly kind: 'blocked'; readonly reason: string; readonly recheckSeconds: number };

export type Plan<Kinds extends StepKind = StepKind> = (
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
) => Decision<Kinds>;

export const step = <Kind extends StepKind>(
  wanted: StepByKind[Kind] & { readonly kind: Kind },
): Decision<Kind> => ({ kind: 'step', step: wanted });
