import { type Condition, describeCondition } from '../../../model/record/condition.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { growingFast } from '../../1-cluster/space/conditions.ts';
import type { SweepResult } from './sweep-result.ts';

/**
 * The timeline entries for the conditions whose status has changed. A condition that appears for the first time gets one
 * only if it shows a problem. `saveTenant` writes the entries of `Ready`.
 */
function conditionChanges(before: TenantRecord, after: TenantRecord): SweepResult['changes'] {
  const was = new Map(before.status.conditions.map((condition) => [condition.type, condition]));
  return after.status.conditions
    .filter((condition) => condition.type !== 'Ready' && isNews(was.get(condition.type), condition))
    .filter(
      ({ type, status }) =>
        was.has(type) || status === 'False' || (status === 'Unknown' && !isOfBackups(type)),
    )
    .map((condition) => ({
      code: 'condition-changed',
      message: describeCondition(condition),
      ...ruleOf(condition),
    }));
}

/** The timeline entries for what a sweep has changed in the record. */
export function changesOf(before: TenantRecord, after: TenantRecord): SweepResult['changes'] {
  const phase =
    before.status.phase === after.status.phase
      ? []
      : [
          {
            code: 'phase-changed' as const,
            message: `Phase ${before.status.phase} → ${after.status.phase}.`,
          },
        ];
  const repair =
    before.remediation === undefined && after.remediation !== undefined
      ? [{ message: `Repair begins: ${after.remediation.reason}.` }]
      : [];
  const rotation =
    before.operation === undefined && after.operation?.kind === 'rotate-ca'
      ? [{ message: `CA rotation begins: ${after.pki?.rollover?.reason}.` }]
      : [];
  return [...conditionChanges(before, after), ...phase, ...repair, ...rotation];
}

export const endOfPauseIn = (before: TenantRecord, after: TenantRecord): SweepResult['changes'] =>
  before.paused && !after.paused
    ? [{ message: "Automation has resumed, because the team's longest pause has passed." }]
    : [];

/** Whether the status has changed, or the warning of fast growth has appeared, which leaves the status as it is. */
const isNews = (before: Condition | undefined, after: Condition): boolean =>
  before?.status !== after.status || (after.reason === growingFast && before.reason !== growingFast);

/** These conditions start as Unknown, which is neither reported nor a reason to check the tenant more often. */
export const isOfBackups = (type: Condition['type']): boolean =>
  type === 'BackupFresh' || type === 'BackupProven';

const ruleOf = (condition: Condition): { rule?: string } =>
  condition.type === 'ClusterIdConsistent' && condition.status === 'False' ? { rule: 'S9' } : {};
