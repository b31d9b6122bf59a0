import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { HandoverStep } from '../../../../engine/step-sets.ts';
import type { AdvanceHandover } from '../../../../engine/steps/handover.ts';
import type { Handover, Stage } from '../../../../model/record/handover.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { MembershipContext } from '../../../3-maintenance/membership/plan/choose.ts';

/** The inputs of every part of the handover's plan. */
export interface Situation {
  readonly tenant: TenantRecord;
  readonly observation: Observation;
  readonly now: Date;
  readonly handover: Handover;
}

/** Where and how new tasks can be launched. */
export type LaunchOptions = Pick<MembershipContext, 'zones' | 'taskDefinitions'>;

/** The plan's result: the next step, a wait, or the reason why the handover is blocked. */
export type Next = Decision<HandoverStep>;

/** The step that moves the handover to the stage `to`. */
export const advance = (to: Stage['name'], message: string, more: Partial<AdvanceHandover> = {}): Next =>
  step({ ...more, kind: 'advance-handover', to, message });

export const blocked = (reason: string, recheckSeconds = 60): Next => ({
  kind: 'blocked',
  reason,
  recheckSeconds,
});

/** Stops the handover's own worker, if it has one. */
export const endWork = ({ tenant: { work }, handover }: Situation, reason: string): Next | undefined =>
  work?.operationId === handover.operationId
    ? step({ kind: 'end-work', name: work.name, reason })
    : undefined;
