import type { MetricSink } from '../../lambdas/engine/ports/metrics.ts';
import { alarmsOf, statisticOf } from '../../lambdas/features/5-oversight/monitoring/alarms.ts';
import { cellAlarms, deploymentAlarms } from '../../lambdas/features/5-oversight/monitoring/fleet-alarms.ts';
import type { MetricAlarm } from '../../lambdas/model/alarm.ts';
import type { FleetMetric, FleetMetrics, TenantMetrics } from '../../lambdas/model/metric.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';

interface Sample<Values> {
  readonly at: number;
  readonly values: Values;
}

/** The defaults of a deployment. */
const settings = {
  deploymentName: 'sim',
  topicArn: '',
  runbookUrl: '',
  pageAfterMinutes: 15,
  maxTenantsPerCell: 300,
};

/** The fleet's alarms that page for a tenant's problem. Each fires when enough of its periods are above a limit. */
const fleetAlarms = [
  ...cellAlarms(settings, 'c1').metric,
  ...deploymentAlarms({ ...settings, maxTenants: 300 }).metric,
].filter(({ name }) =>
  ['c1-storm-stop', 'c1-blocked', 'c1-quorum-at-risk', 'c1-tenants-unseen', 'zone-outage'].some(
    (kind) => name === `sim-${kind}`,
  ),
);

/** The tenant's alarms that reach the topic for critical alerts. The others are warnings, which wake no one. */
const criticalKinds = ['not-writable', 'repeated-outages', 'split-brain'];

/**
 * CloudWatch looks further back if periods have no data (user guide, "How alarm state is evaluated when data is
 * missing"). Its example has two more periods.
 */
const extraPeriods = 2;

/** CloudWatch: stores the metrics of the control plane and evaluates the product's own alarm definitions on them. */
export class Pager implements MetricSink {
  readonly #tenants = new Map<string, Sample<TenantMetrics>[]>();
  readonly #fleet: Sample<FleetMetrics>[] = [];
  readonly #now: () => number;
  readonly #isDown: () => boolean;

  constructor(now: () => number, isDown: () => boolean) {
    this.#now = now;
    this.#isDown = isDown;
  }

  tenant(tenantId: string, values: TenantMetrics): void {
    if (this.#isDown()) return;
    const samples = this.#tenants.get(tenantId) ?? [];
    samples.push({ at: this.#now(), values });
    this.#tenants.set(tenantId, samples);
  }

  fleet(values: FleetMetrics): void {
    if (!this.#isDown()) this.#fleet.push({ at: this.#now(), values });
  }

  /**
   * Whether a critical alarm of the tenant or of the fleet was firing at the last evaluation. Alarms are evaluated each minute.
   */
  isPaging(tenant: TenantRecord | undefined): boolean {
    const at = Math.floor(this.#now() / 60_000) * 60_000;
    const ofFleet = fleetAlarms.some(({ metric, above, periodSeconds, periods, datapoints = periods }) => {
      const values = periodsOf(this.#fleet, metric as FleetMetric, at, periodSeconds * 1_000, periods);
      return values.filter((period) => Math.max(...period) > above!).length >= datapoints;
    });
    if (ofFleet || tenant === undefined) return ofFleet;
    const samples = this.#tenants.get(tenant.tenantId) ?? [];
    return (alarmsOf(tenant, settings)?.metric ?? [])
      .filter(({ name }) => criticalKinds.some((kind) => name.endsWith(`/${kind}`)))
      .some((alarm) => isOn(alarm, samples, at));
  }
}

function isOn(alarm: MetricAlarm, samples: readonly Sample<TenantMetrics>[], at: number): boolean {
  const {
    metric,
    periods,
    datapoints = periods,
    periodSeconds,
    above = Number.POSITIVE_INFINITY,
    below = Number.NEGATIVE_INFINITY,
  } = alarm;
  const statistic = statisticOf(alarm) === 'Maximum' ? Math.max : Math.min;
  const points = periodsOf(samples, metric, at, periodSeconds * 1_000, periods + extraPeriods)
    .slice(0, periods)
    .map((values) => statistic(...values));
  return points.filter((point) => point > above || point < below).length >= datapoints;
}

/** The values in each of the last `count` periods before `at` that have any, newest period first. */
function periodsOf<Metric extends string>(
  samples: readonly Sample<Partial<Record<Metric, number>>>[],
  metric: Metric,
  at: number,
  periodMs: number,
  count: number,
): number[][] {
  const periods = Array.from({ length: count }, (): number[] => []);
  for (const sample of samples) {
    const value = sample.values[metric];
    if (value !== undefined) periods[Math.floor((at - sample.at) / periodMs)]?.push(value);
  }
  return periods.filter((values) => values.length > 0);
}
