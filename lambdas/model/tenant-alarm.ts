import type { TenantMetric } from '../../contracts/api/monitoring/tenant-metrics.ts';
import type { TenantRecord } from './record/tenant.ts';

/**
 * An echo alarm is on during a storm or a zone outage in its cell, and for some time afterwards. It does not page: the
 * rules of composite alarms refer to it to suppress the consequences of an incident that has paged already.
 */
export const echoKinds = ['storm-echo', 'zone-echo', 'outage-echo'] as const;

export type EchoKind = (typeof echoKinds)[number];

interface Rule {
  readonly metric: TenantMetric;
  readonly below?: number;
  readonly above?: number;
  readonly minutes: number;
  /** @default 300 */
  readonly periodSeconds?: number;
  /** For an intermittent problem: the number of periods in which it has to occur. Otherwise it has to last. */
  readonly datapoints?: number;
  readonly says: string;
  readonly notifies?: true;
  readonly isCritical?: true;
}

/** Alarms by kind, as a feature declares them in its alarms.ts. Each kind has a runbook, docs/runbooks/<kind>.md. */
export type AlarmsByKind = Readonly<Record<string, TenantAlarm>>;

export interface TenantAlarm {
  /**
   * The incidents in the tenant's own cell that suppress its page. In a storm, the cell's `storm-not-writable` pages once
   * for all tenants that accept no writes. A zone outage explains only lost redundancy and delayed work.
   */
  readonly suppressedBy: readonly EchoKind[];
  /**
   * @param pageAfterMinutes faults that are repaired automatically within this time do not page
   * @returns undefined if the alarm does not apply to the tenant
   */
  readonly ruleFor: (tenant: TenantRecord, pageAfterMinutes: number) => Rule | undefined;
}
