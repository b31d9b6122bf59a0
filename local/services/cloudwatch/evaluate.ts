import type { Metrics } from './metrics.ts';
import { type MetricAlarm, type MetricQuery, type MetricStat, queriesOf, type State } from './model.ts';
import type { TimeLapse } from './time-lapse.ts';

/** Beyond the periods that count, CloudWatch reads a few more to cover late or missing data. */
const furtherPeriods = 2;
/**
 * An alarm's window moves every minute, also if its period is longer: aws/aws-emulator-evaluation-suite,
 * `check_alarm_missing_data_and_m_of_n_period_window_slides_by_minute`.
 */
const windowStepMs = 60_000;

export interface Verdict {
  readonly state: State;
  readonly reason: string;
}

/**
 * The state that the alarm's metric gives now, by the rules of "Configuring how CloudWatch alarms treat missing data".
 * undefined: the alarm keeps its state.
 *
 * @param since when this cloud was started: data from before is unknown here, which is not the same as missing
 * @param createdAt given until the alarm has had its first state
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
export function evaluate(
  alarm: MetricAlarm,
  metrics: Metrics,
  now: number,
  lapse: TimeLapse,
  since = 0,
  createdAt?: number,
): Verdict | undefined {
  const queries = queriesOf(alarm);
  const periodMs = Math.max(...queries.map((query) => query.MetricStat?.Period ?? 0)) * 1000;
  const stepMs = Math.min(periodMs, windowStepMs);
  const windowEnd = Math.floor(lapse.lapsedAt(now) / stepMs) * stepMs;
  /** The real time of the period boundary that lies `back` periods before the latest one. */
  const boundary = (back: number): number => lapse.realAt(windowEnd - back * periodMs);
  if (since > boundary(alarm.EvaluationPeriods)) return undefined;
  // Newest first; undefined where a period has no data.
  const points = Array.from({ length: alarm.EvaluationPeriods + furtherPeriods }, (_, back) =>
    pointOf(queries, metrics, boundary(back + 1), boundary(back)),
  );
  const wanted = alarm.DatapointsToAlarm ?? alarm.EvaluationPeriods;
  const real = points.filter((point) => point !== undefined).slice(0, alarm.EvaluationPeriods);
  const missing = alarm.EvaluationPeriods - real.length;
  const breaching = real.filter((point) => isBreaching(alarm, point)).length;
  const verdictFor = (state: State): Verdict => ({ state, reason: reasonOf(alarm, real, breaching, state) });
  if (missing === 0) return verdictFor(breaching >= wanted ? 'ALARM' : 'OK');
  // Data that fills the window ends a warm-up early (API reference, WarmUpConfiguration).
  const warmUpMs = (alarm.WarmUpConfiguration?.WarmUpPeriodDurationInMinutes ?? 0) * 60_000;
  if (createdAt !== undefined && lapse.lapsedAt(now) < lapse.lapsedAt(createdAt) + warmUpMs) return undefined;
  switch (alarm.TreatMissingData) {
    case 'breaching':
      return verdictFor(breaching + missing >= wanted ? 'ALARM' : 'OK');
    case 'notBreaching':
      return verdictFor(breaching >= wanted ? 'ALARM' : 'OK');
    case 'ignore':
      if (breaching >= wanted) return verdictFor('ALARM');
      return breaching + missing < wanted ? verdictFor('OK') : undefined;
    case 'missing':
      if (real.length === 0) return verdictFor('INSUFFICIENT_DATA');
      return verdictFor(breaching >= wanted || breaching === real.length ? 'ALARM' : 'OK');
  }
}

function pointOf(
  queries: readonly MetricQuery[],
  metrics: Metrics,
  from: number,
  to: number,
): number | undefined {
  const asked = queries.find(({ ReturnData }) => ReturnData);
  if (asked?.MetricStat !== undefined) return statOf(asked.MetricStat, metrics, from, to);
  const values = queries
    .flatMap(({ MetricStat }) => (MetricStat ? [statOf(MetricStat, metrics, from, to)] : []))
    .filter((value) => value !== undefined);
  if (values.length === 0) return undefined;
  return asked?.Expression === 'MAX(METRICS())'
    ? Math.max(...values)
    : values.reduce((total, value) => total + value, 0);
}

export function statOf(
  { Metric, Stat }: MetricStat,
  metrics: Metrics,
  from: number,
  to: number,
): number | undefined {
  const dimensions = Object.fromEntries(Metric.Dimensions.map(({ Name, Value }) => [Name, Value]));
  return metrics.over({ namespace: Metric.Namespace, name: Metric.MetricName, dimensions }, Stat, from, to);
}

function isBreaching({ ComparisonOperator, Threshold }: MetricAlarm, point: number): boolean {
  switch (ComparisonOperator) {
    case 'GreaterThanOrEqualToThreshold':
      return point >= Threshold;
    case 'GreaterThanThreshold':
      return point > Threshold;
    case 'LessThanThreshold':
      return point < Threshold;
    case 'LessThanOrEqualToThreshold':
      return point <= Threshold;
  }
}

function reasonOf(alarm: MetricAlarm, real: readonly number[], breaching: number, state: State): string {
  if (state === 'INSUFFICIENT_DATA') return 'Insufficient Data: no datapoints were received.';
  return `${breaching} of ${alarm.EvaluationPeriods} datapoints [${real.join(', ')}] crossed the threshold (${alarm.ComparisonOperator} ${alarm.Threshold}).`;
}
