// @module-tag exhaustive

import { CloudWatchClient, DescribeAlarmsCommand, PutMetricAlarmCommand } from '@aws-sdk/client-cloudwatch';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CloudWatchAlarms } from '../../lambdas/adapters/cloudwatch-alarms.ts';
import { alarmsOf } from '../../lambdas/features/5-oversight/monitoring/alarms.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import { alarmsPolicy } from '../../lib/policies/alarms.ts';
import { until } from '../e2e/support/cloud/until.ts';
import { role, type SmallCloud, startSmallCloud } from '../local/support/small-cloud.ts';

const settings = {
  deploymentName: 'mine',
  topicArn: 'arn:aws:sns:us-east-1:000000000000:pages',
  runbookUrl: 'https://runbooks.example.com',
  pageAfterMinutes: 15,
};
const echoes = ['mine-c1-storm-echo-1', 'mine-c1-zone-echo-1', 'mine-c1-outage-echo-1'];
const tenant = (tenantId: string, spec: object = {}) =>
  ({
    tenantId,
    cell: 'c1',
    spec: { members: 3, quotaMiB: 2048, ...spec },
    status: { phase: 'available' },
    incarnation: { state: 'formed' },
  }) as unknown as TenantRecord;
const wanted = (tenantId: string, spec: object = {}) => alarmsOf(tenant(tenantId, spec), settings);

/** The permissions that the templates grant to the function. */
const policy = alarmsPolicy(
  {
    tableArn: 'arn:aws:dynamodb:us-east-1:000000000000:table/t',
    keyArn: 'arn:aws:kms:us-east-1:000000000000:key/k',
  },
  {
    tenantAlarmArns: 'arn:aws:cloudwatch:us-east-1:000000000000:alarm:mine/*',
    eventBusArn: 'arn:aws:events:us-east-1:000000000000:event-bus/default',
    hasTags: true,
  },
).map((statement) => statement.toJSON());

let small: SmallCloud;
let client: CloudWatchClient;
let alarms: CloudWatchAlarms;
let tagging: CloudWatchAlarms;
beforeAll(async () => {
  small = await startSmallCloud(4794, {}, { Function: role('lambda.amazonaws.com', policy) });
  const { url: endpoint, region, credentials } = small.cloud;
  client = new CloudWatchClient({ endpoint, region, credentials, retryMode: 'adaptive', maxAttempts: 10 });
  const roleArn = small.cloud.registry.resourcesOfType('AWS::IAM::Role')[0]!.attributes!.Arn!;
  const ofFunction = small.cloud.assumeRole(roleArn, 'alarms', 'lambda.amazonaws.com');
  alarms = new CloudWatchAlarms({
    settings,
    namespace: 'EtcdNanny/mine',
    connection: { endpoint, region, credentials: ofFunction },
  });
  tagging = new CloudWatchAlarms({
    settings: { ...settings, tags: { Cost: '7' } },
    namespace: 'EtcdNanny/mine',
    connection: { endpoint, region, credentials: ofFunction },
  });
  for (const AlarmName of echoes)
    await client.send(
      new PutMetricAlarmCommand({
        AlarmName,
        Namespace: 'EtcdNanny/mine',
        MetricName: 'StormStop',
        Statistic: 'Maximum',
        Period: 60,
        EvaluationPeriods: 1,
        Threshold: 0,
        ComparisonOperator: 'GreaterThanThreshold',
      }),
    );
});
afterAll(async () => {
  client?.destroy();
  await small?.stop();
});

const changesOf = async (...of: Parameters<CloudWatchAlarms['ensure']>) =>
  (await alarms.ensure(...of)).changed;
const pageOf = async (tenantId: string) => {
  const { CompositeAlarms } = await client.send(
    new DescribeAlarmsCommand({
      AlarmNames: [`mine/${tenantId}/page`],
      AlarmTypes: ['CompositeAlarm'],
    }),
  );
  return CompositeAlarms![0]!;
};

const namesNow = async (AlarmNamePrefix: string) => {
  const { MetricAlarms = [], CompositeAlarms = [] } = await client.send(
    new DescribeAlarmsCommand({ AlarmNamePrefix, AlarmTypes: ['MetricAlarm', 'CompositeAlarm'] }),
  );
  return [...MetricAlarms, ...CompositeAlarms].map(({ AlarmName }) => AlarmName!.split('/')[2]).sort();
};

// The SDK waits up to 20 s before it retries.
describe('Alarms of tenants in CloudWatch', { timeout: 120_000 }, () => {
  test('of a new tenant send no notification at their first OK; later ones report the end of a fault', async () => {
    expect(await alarms.ensure('acme', wanted('acme'))).toEqual({
      changed: 12,
      unfinished: true,
      firing: [],
    });
    expect(await pageOf('acme')).toMatchObject({ AlarmActions: [settings.topicArn], OKActions: [] });
    await until('CloudWatch to evaluate both composite alarms', async () => {
      const { CompositeAlarms } = await client.send(
        new DescribeAlarmsCommand({ AlarmNamePrefix: 'mine/acme/', AlarmTypes: ['CompositeAlarm'] }),
      );
      return CompositeAlarms!.every(({ StateValue }) => StateValue === 'OK');
    });
    expect(await alarms.ensure('acme', wanted('acme'))).toEqual({
      changed: 2,
      unfinished: false,
      firing: [],
    });
    expect((await pageOf('acme')).OKActions).toEqual([settings.topicArn]);
  });

  test('are ten metric alarms and two composite alarms; a second call changes nothing', async () => {
    expect(await namesNow('mine/acme/')).toEqual([
      'backup-not-fresh',
      'backup-not-proven',
      'certificate-expiry',
      'not-writable',
      'operation-stuck',
      'outage',
      'page',
      'quorum-at-risk',
      'repeated-outages',
      'slow',
      'space',
      'split-brain',
    ]);
    expect(await alarms.ensure('acme', wanted('acme'))).toEqual({
      changed: 0,
      unfinished: false,
      firing: [],
    });
  });

  test('follow the record: a single member has no quorum alarm, and a different quota changes the threshold', async () => {
    // Three changes: `space` gets another threshold, `quorum-at-risk` is deleted, and the composite alarm no longer
    // names it.
    expect(await changesOf('acme', wanted('acme', { members: 1, quotaMiB: 4096 }))).toBe(3);
    expect(await namesNow('mine/acme/')).not.toContain('quorum-at-risk');
    const { MetricAlarms } = await client.send(
      new DescribeAlarmsCommand({ AlarmNames: ['mine/acme/space'] }),
    );
    expect(MetricAlarms![0]!.Threshold).toBe(Math.round(0.9 * 4096 * 1024 * 1024));
    expect(await changesOf('acme', wanted('acme'))).toBe(3);
  });

  test('that a user has changed by hand are reset', async () => {
    const { MetricAlarms } = await client.send(
      new DescribeAlarmsCommand({ AlarmNames: ['mine/acme/space'] }),
    );
    const { AlarmName, Namespace, MetricName, Statistic, Dimensions, Period } = MetricAlarms![0]!;
    await client.send(
      new PutMetricAlarmCommand({
        ...{ AlarmName, Namespace, MetricName, Statistic, Dimensions, Period },
        EvaluationPeriods: 99,
        Threshold: 1,
        ComparisonOperator: 'GreaterThanThreshold',
      }),
    );
    expect(await changesOf('acme', wanted('acme'))).toBe(1);
  });

  test("of one tenant are removed without affecting the fleet's or those of a tenant whose name has the same prefix", async () => {
    await alarms.ensure('acme-two', wanted('acme-two'));
    expect(await alarms.tenants()).toEqual(['acme', 'acme-two']);
    expect(await changesOf('acme', undefined)).toBe(12);
    expect(await changesOf('acme', undefined)).toBe(0);
    expect(await alarms.tenants()).toEqual(['acme-two']);
    const { MetricAlarms } = await client.send(new DescribeAlarmsCommand({ AlarmNames: echoes }));
    expect(MetricAlarms).toHaveLength(echoes.length);
  });

  test("of several tenants at once are all created, within CloudWatch's limit of three calls a second", async () => {
    const tenants = ['many-1', 'many-2'];
    expect(await Promise.all(tenants.map((id) => changesOf(id, wanted(id))))).toEqual([12, 12]);
    await Promise.all(tenants.map((id) => alarms.ensure(id, undefined)));
  });

  test('each link to their runbook', async () => {
    const { MetricAlarms } = await client.send(
      new DescribeAlarmsCommand({ AlarmNamePrefix: 'mine/acme-two/' }),
    );
    for (const { AlarmName, AlarmDescription } of MetricAlarms!) {
      const kind = AlarmName!.split('/')[2];
      expect(AlarmDescription).toContain(`https://runbooks.example.com/${kind}.md`);
    }
  });

  // This test is the last one: after throttling, the client stays slow for a while.
  test('are requested again when CloudWatch has throttled three calls', async () => {
    small.cloud.faults.add({
      match: { operation: 'DescribeAlarms' },
      action: { type: 'throttle' },
      times: 3,
    });
    expect(await changesOf('none', undefined)).toBe(0);
  });
});

test("new and existing alarms get the deployment's tags", { timeout: 60_000 }, async () => {
  await alarms.ensure('tagged', wanted('tagged', { members: 1 }));
  await tagging.ensure('tagged', wanted('tagged'), { retag: true });
  const own = small.cloud.alarms.all().filter(({ alarm }) => alarm.AlarmName.startsWith('mine/tagged/'));
  expect(own.map(({ tags }) => tags)).toEqual(Array(12).fill([{ Key: 'Cost', Value: '7' }]));
});
