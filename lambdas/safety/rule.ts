import type { Observation } from '../engine/observe/observation.ts';
import type { Step } from '../engine/step.ts';
import type { TenantRecord } from '../model/record/tenant.ts';

/** docs/development/safety-rules.md explains each rule, with an example of a refusal. */
export const ruleNumbers = [
  'S1',
  'S2',
  'S3',
  'S4',
  'S5',
  'S6',
  'S7',
  'S8',
  'S9',
  'S10',
  'S11',
  'S12',
] as const;

export type RuleNumber = (typeof ruleNumbers)[number];

export type Verdict =
  | { readonly allowed: true }
  | { readonly allowed: false; readonly rule: RuleNumber; readonly reason: string };

export interface SafetyContext {
  readonly step: Step;
  readonly tenant: TenantRecord;
  readonly observation: Observation;
  readonly now: Date;
  /** All zones of the tenant's cell. */
  readonly zones: readonly string[];
}

/** Says why the step must not be taken, or undefined. */
export type Rule = (context: SafetyContext) => string | undefined;
