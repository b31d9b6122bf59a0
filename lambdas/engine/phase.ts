import type { TenantRecord, TenantStatus } from '../model/record/tenant.ts';
import { type ActivityName, activities } from './activities.ts';

// The only writers of a tenant's status (test/layout.test.ts), and the questions that only the stored phase can answer.

type Conditions = TenantStatus['conditions'];
type StatusOf<Name extends ActivityName> = Extract<TenantStatus, { phase: (typeof activities)[Name][1] }>;
/** The activities that have a phase of their own. */
type WithPhase = { [Name in ActivityName]: StatusOf<Name> extends never ? never : Name }[ActivityName];

export const firstStatus = (conditions: Conditions): TenantStatus => ({
  phase: activities.creating[1],
  conditions,
});

/** Writes the phase that the table has for the activity. By default the conditions stay. */
export function withPhaseOf<Name extends WithPhase>(
  tenant: TenantRecord,
  activity: Name,
  fields: Omit<StatusOf<Name>, 'phase' | 'conditions'>,
  conditions = tenant.status.conditions,
): TenantRecord {
  return { ...tenant, status: { phase: activities[activity][1], conditions, ...fields } as TenantStatus };
}

/** Whether the phase shows the cluster's health. Any other phase stays until the controller that wrote it ends it. */
export const showsHealth = ({ status }: TenantRecord): boolean =>
  status.phase === 'available' || status.phase === 'degraded';

/** Whether the cluster was healthy when it was last assessed, and nothing has begun to change it. */
export const showsAvailable = ({ status }: TenantRecord): boolean => status.phase === 'available';

/** Why the tenant is shown as degraded; undefined if it is not. */
export const degradedReasonOf = ({ status }: TenantRecord): string | undefined =>
  status.phase === 'degraded' ? status.reason : undefined;

/** Whether an operation has begun to change the cluster and has not published the result. A repair may have suspended it. */
export const hasChangeBegun = ({ status }: TenantRecord): boolean => status.phase === 'updating';

/** Whether the first cluster has yet to be published. The activity `publishing` also follows a restore or a wake. */
export const awaitsFirstCluster = ({ status }: TenantRecord): boolean => status.phase === 'creating';

/** Whether the cluster is lost or sealed, and its successor has yet to be published. */
export const awaitsNextCluster = ({ status }: TenantRecord): boolean => status.phase === 'recovering';

/** Writes `degraded` if there is a problem, and otherwise `available`. Keeps `since` while the phase stays. */
export function withPhaseOfHealth(tenant: TenantRecord, at: string, problem?: string): TenantRecord {
  const { status } = tenant;
  const next =
    problem === undefined ? { phase: 'available' as const } : { phase: 'degraded' as const, reason: problem };
  const since = status.phase === next.phase ? status.since : at;
  return { ...tenant, status: { ...next, conditions: status.conditions, since } };
}

export const withConditionList = (tenant: TenantRecord, conditions: Conditions): TenantRecord => ({
  ...tenant,
  status: { ...tenant.status, conditions },
});
