import { minuteMs } from '../../../contracts/lib/time-units.ts';
import type { MetricSink } from '../../../lambdas/engine/ports/metrics.ts';
import {
  alarmKey,
  alarmsOf,
  missingDataOf,
  statisticOf,
} from '../../../lambdas/features/5-oversight/monitoring/alarms.ts';
import { echoAlarmsFor } from '../../../lambdas/features/5-oversight/monitoring/echo-alarms.ts';
import {
  cellAlarms,
  deploymentAlarms,
} from '../../../lambdas/features/5-oversight/monitoring/fleet-alarms.ts';
import type { FleetAlarm, MetricAlarm } from '../../../lambdas/model/alarm.ts';
import { isInCellSeries, isInFleetSeries } from '../../../lambdas/model/metric.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import { parseRule, type Rule } from '../../../local/services/cloudwatch/rule.ts';

export interface Page {
  readonly at: number;
  readonly alarmName: string;
}

/** The defaults of a deployment. */
export const boardSettings = {
  deploymentName: 'sim',
  topicArn: '',
  runbookUrl: '',
  pageAfterMinutes: 15,
  maxTenants: 100,
  maxTenantsPerCell: 300,
};

/** CloudWatch looks further back if periods have no data (user guide, "Configuring how alarms treat missing data"). */
const extraPeriods = 2;
/** Longer than the evaluation range of any alarm. */
const keptMinutes = 60;

interface Watched extends Omit<MetricAlarm, 'metric'> {
  readonly metric: string;
  readonly statistic: FleetAlarm['statistic'];
  readonly datapoints?: number;
  readonly missingData: FleetAlarm['missingData'] | 'ignore';
  readonly pages?: boolean;
}

type Minute = { readonly minute: number } & Record<Watched['statistic'], number>;

/** The metrics of a tenant, a cell or the deployment, and the alarms on them. */
interface Source {
  readonly series: Map<string, Minute[]>;
  alarms: readonly Watched[];
  composites: readonly { readonly name: string; readonly rule: Rule }[];
  /** A tenant's `alarmKey`. */
  key?: string;
  /** The last minute in which a value breached a threshold. */
  breachedIn: number;
}

const newSource = (): Source => ({ series: new Map(), alarms: [], composites: [], breachedIn: 0 });

const breaches = ({ above = Infinity, below = -Infinity }: Watched, value: number): boolean =>
  value > above || value < below;

/**
 * An in-memory CloudWatch for thousands of tenants. It evaluates the product's alarm definitions over windows that slide by
 * a minute. Alarms on AWS's own metrics (queues, function errors, the API) are not modeled.
 */
export class AlarmBoard {
  /** The notifications of the state ALARM that would have reached the topic. */
  readonly pages: Page[] = [];
  readonly #now: () => number;
  readonly #settings: typeof boardSettings;
  readonly #deployment = newSource();
  readonly #cells = new Map<string, Source & { readonly since: number }>();
  readonly #tenants = new Map<string, Source>();
  /** Only these tenants are evaluated: a recent value has breached a threshold, or an alarm is firing. */
  readonly #suspects = new Set<Source>();
  readonly #firing = new Set<string>();

  constructor(now: () => number, settings: Partial<typeof boardSettings> = {}) {
    this.#now = now;
    this.#settings = { ...boardSettings, ...settings };
    this.#deployment.alarms = deploymentAlarms(this.#settings).metric;
  }

  /** The first call for a cell creates its alarms. Its `sweep-silent` pages unless it writes `SweepRounds`. */
  sink(cellId: string): MetricSink {
    const cell = this.#cells.get(cellId) ?? this.#addCell(cellId);
    return {
      fleet: (values) => {
        for (const [metric, value] of Object.entries(values)) {
          if (isInCellSeries(metric, value)) this.#put(cell, metric, value);
          if (isInFleetSeries(metric, value)) this.#put(this.#deployment, metric, value);
        }
      },
      tenant: (tenantId, values) => {
        const tenant = this.#tenant(tenantId);
        for (const alarm of tenant.alarms) {
          const value = values[alarm.metric as keyof typeof values];
          if (value === undefined || !breaches(alarm, value)) continue;
          tenant.breachedIn = Math.floor(this.#now() / minuteMs);
          this.#suspects.add(tenant);
        }
        for (const [metric, value] of Object.entries(values)) {
          this.#put(tenant, metric, value);
          if (isInCellSeries(metric, value)) this.#put(cell, metric, value);
        }
      },
    };
  }

  /** Creates or updates the alarms of a tenant. It is cheap if the record needs the same alarms as before. */
  register(record: TenantRecord): void {
    const tenant = this.#tenant(record.tenantId);
    const key = alarmKey(record, new Date(this.#now()));
    if (tenant.key === key) return;
    tenant.key = key;
    const echoAlarms = echoAlarmsFor(this.#settings.maxTenantsPerCell);
    const wanted = alarmsOf(record, { ...this.#settings, echoAlarms });
    const before = [...tenant.alarms, ...tenant.composites];
    tenant.alarms = (wanted?.metric ?? []).map((each) => ({
      ...each,
      statistic: statisticOf(each),
      missingData: missingDataOf(each),
    }));
    tenant.composites = wanted
      ? [{ name: wanted.composite.name, rule: parseRule(wanted.composite.rule) }]
      : [];
    const kept = [...tenant.alarms, ...tenant.composites].map(({ name }) => name);
    for (const { name } of before) if (!kept.includes(name)) this.#firing.delete(name);
  }

  isFiring(alarmName: string): boolean {
    return this.#firing.has(alarmName);
  }

  /** Call once a minute. Only complete minutes count. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  evaluate(nowMs: number): void {
    const minute = Math.floor(nowMs / minuteMs);
    const cells = [...this.#cells.values()];
    const sources: (Source & { since?: number })[] = [this.#deployment, ...cells, ...this.#suspects];
    const first = Math.min(minute, ...cells.map(({ since }) => since));
    for (const { alarms, series, since = first } of sources) {
      for (const alarm of alarms) {
        const isNew = (minute - since) * 60 < alarm.periods * alarm.periodSeconds;
        if (alarm.missingData === 'breaching' && isNew) continue;
        const fires = verdictOf(alarm, series.get(alarm.metric) ?? [], minute);
        if (fires !== undefined) this.#set(alarm.name, fires, alarm.pages === true, nowMs);
      }
    }
    const stateOf = (name: string) => (this.#firing.has(name) ? 'ALARM' : 'OK');
    for (const { composites } of sources)
      for (const { name, rule } of composites) this.#set(name, rule.holds(stateOf), true, nowMs);
    for (const tenant of this.#suspects) {
      if (minute - tenant.breachedIn <= keptMinutes) continue;
      if (!tenant.alarms.some(({ name }) => this.#firing.has(name))) this.#suspects.delete(tenant);
    }
  }

  #set(alarmName: string, fires: boolean, pages: boolean, at: number): void {
    if (fires && pages && !this.#firing.has(alarmName)) this.pages.push({ at, alarmName });
    if (fires) this.#firing.add(alarmName);
    else this.#firing.delete(alarmName);
  }

  #addCell(cellId: string): Source {
    const { metric, composite } = cellAlarms(this.#settings, cellId);
    const composites = composite.map(({ name, rule }) => ({ name, rule: parseRule(rule) }));
    const cell = { ...newSource(), alarms: metric, composites, since: Math.floor(this.#now() / minuteMs) };
    this.#cells.set(cellId, cell);
    return cell;
  }

  #tenant(tenantId: string): Source {
    const tenant = this.#tenants.get(tenantId) ?? newSource();
    this.#tenants.set(tenantId, tenant);
    return tenant;
  }

  #put({ series }: Source, metric: string, value: number | undefined): void {
    if (value === undefined) return;
    const minute = Math.floor(this.#now() / minuteMs);
    const minutes = series.get(metric) ?? [];
    series.set(metric, minutes);
    const last = minutes.at(-1);
    if (last?.minute === minute) {
      last.Minimum = Math.min(last.Minimum, value);
      last.Maximum = Math.max(last.Maximum, value);
      last.Sum += value;
      return;
    }
    minutes.push({ minute, Minimum: value, Maximum: value, Sum: value });
    while (minutes[0]!.minute < minute - keptMinutes) minutes.shift();
  }
}

const combine = { Minimum: Math.min, Maximum: Math.max, Sum: (a: number, b: number) => a + b };

/** Whether the alarm fires, or undefined if it keeps its state. The rules are those of local/services/cloudwatch. */
function verdictOf(alarm: Watched, minutes: readonly Minute[], now: number): boolean | undefined {
  const { statistic, periods, periodSeconds, datapoints = periods } = alarm;
  const points: (number | undefined)[] = [];
  for (const each of minutes) {
    const back = Math.floor(((now - 1 - each.minute) * 60) / periodSeconds);
    if (back < 0 || back >= periods + extraPeriods) continue;
    const known = points[back];
    points[back] = known === undefined ? each[statistic] : combine[statistic](known, each[statistic]);
  }
  const real = points.filter((point) => point !== undefined).slice(0, periods);
  const breaching = real.filter((point) => breaches(alarm, point)).length;
  if (breaching >= datapoints) return true;
  if (alarm.missingData === 'notBreaching' || breaching + periods - real.length < datapoints) return false;
  return alarm.missingData === 'breaching' ? true : undefined;
}
