import type { CellMetric, TenantMetrics } from './metric.ts';

export interface MetricAlarm {
  readonly name: string;
  readonly description: string;
  readonly metric: keyof TenantMetrics;
  readonly below?: number;
  readonly above?: number;
  readonly periodSeconds: number;
  readonly periods: number;
  /** How many of the periods must breach the threshold. @default all */
  readonly datapoints?: number;
  /** A warning, which notifies the topic itself and is not part of the composite alarm. */
  readonly notifies?: true;
}

export interface AlarmsOf {
  readonly metric: readonly MetricAlarm[];
  /** Pages for all metric alarms that are not warnings. */
  readonly composite: { readonly name: string; readonly description: string; readonly rule: string };
}

/** An alarm on a metric of one cell, or of all cells together. */
export interface FleetAlarm extends Omit<MetricAlarm, 'metric'> {
  /** The CDK construct ID, which is part of the logical ID. */
  readonly id: string;
  readonly metric: CellMetric;
  /** Absent: the series without dimensions, which all cells write. */
  readonly cellId?: string;
  readonly statistic: 'Minimum' | 'Maximum' | 'Sum';
  readonly missingData: 'breaching' | 'notBreaching';
  /** Whether it notifies the topic itself. */
  readonly pages: boolean;
}

export interface FleetAlarmSet {
  readonly metric: readonly FleetAlarm[];
  /** Each of them pages. */
  readonly composite: readonly (AlarmsOf['composite'] & { readonly id: string })[];
}
