import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Alarms } from '../../../../local/services/cloudwatch/alarms.ts';
import { Metrics } from '../../../../local/services/cloudwatch/metrics.ts';
import { compositeAlarmSchema, metricAlarmSchema } from '../../../../local/services/cloudwatch/model.ts';

function newAlarms(metrics = new Metrics(), now = () => 0) {
  const directory = mkdtempSync(path.join(tmpdir(), 'alarms-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return new Alarms({
    context: { accountId: '1', region: 'us-east-1', emit: () => undefined, log: () => undefined },
    metrics,
    topics: { publish: () => undefined },
    file: path.join(directory, 'alarms.json'),
    now,
  });
}

test('an alarm can be in the rules of at most 150 composite alarms, and these can still be changed', () => {
  const alarms = newAlarms();
  const put = (AlarmName: string, AlarmRule: string) =>
    alarms.putComposite(compositeAlarmSchema.parse({ AlarmName, AlarmRule }));
  put('storm', 'FALSE');
  for (let n = 1; n <= 150; n += 1) put(`page-${n}`, 'ALARM("storm")');
  expect(() => put('page-151', 'ALARM("storm")')).toThrow('150 composite alarms');
  put('page-150', 'NOT ALARM("storm")');
});

test('a new alarm warms up until its metric has data, or until the warm-up period ends', () => {
  const metrics = new Metrics();
  let now = 0;
  const alarms = newAlarms(metrics, () => now);
  const statesAt = (minute: number) => {
    now = minute * 60_000;
    alarms.evaluate();
    return ['cold', 'silent', 'late'].map((name) => alarms.get(name)?.state);
  };
  const put = (name: string, more = {}) =>
    alarms.putMetric(
      metricAlarmSchema.parse({
        AlarmName: name,
        Namespace: 'Mine',
        MetricName: name,
        Statistic: 'Sum',
        Period: 60,
        EvaluationPeriods: 1,
        Threshold: 1,
        ComparisonOperator: 'LessThanThreshold',
        TreatMissingData: 'breaching',
        ...more,
      }),
    );
  statesAt(60);
  put('cold');
  for (const name of ['silent', 'late'])
    put(name, { WarmUpConfiguration: { WarmUpPeriodDurationInMinutes: 10 } });

  expect(statesAt(61)).toEqual(['ALARM', 'INSUFFICIENT_DATA', 'INSUFFICIENT_DATA']);
  metrics.put({ namespace: 'Mine', name: 'late', dimensions: {}, value: 1, at: now });
  expect(statesAt(62)).toEqual(['ALARM', 'INSUFFICIENT_DATA', 'OK']);
  expect(statesAt(69)).toEqual(['ALARM', 'INSUFFICIENT_DATA', 'ALARM']);
  expect(statesAt(70)).toEqual(['ALARM', 'ALARM', 'ALARM']);
});
