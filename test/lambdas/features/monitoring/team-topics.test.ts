import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { warningKinds } from '../../../../contracts/api/monitoring/alarm-names.ts';
import { CloudWatchAlarms } from '../../../../lambdas/adapters/cloudwatch-alarms.ts';
import { alarmsOf } from '../../../../lambdas/features/5-oversight/monitoring/alarms.ts';
import { lossAlarm, warningAlarm } from '../../../../lambdas/features/5-oversight/monitoring/warnings.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import type { CloudContext } from '../../../../local/aws/service.ts';
import { Iam } from '../../../../local/iam/iam.ts';
import { createSns } from '../../../../local/services/sns/index.ts';
import { teamTopicsIn } from '../../../../local/services/sns/team-topics.ts';

const topic = (name: string, region = 'us-east-1') => `arn:aws:sns:${region}:000000000000:${name}`;
const team = (name: string, alertTopicArn?: string) => ({
  name,
  prefix: `${name}-`,
  limits: {},
  labels: {},
  alertTopicArn,
});
const platform = {
  deploymentName: 'etcd-nanny',
  topicArn: topic('all'),
  criticalTopicArn: topic('critical'),
  runbookUrl: 'docs/runbooks',
  pageAfterMinutes: 15,
};

interface Alarm {
  readonly AlarmName: string;
  readonly AlarmRule?: string;
  readonly AlarmActions?: string[];
  readonly OKActions?: string[];
}

/** Stores the alarms that are written, and reports them as firing. */
function cloudWatch() {
  const stored = new Map<string, Alarm>();
  const send = async ({ input }: { input: Alarm | { AlarmNamePrefix: string } }) => {
    if ('AlarmName' in input) return stored.set(input.AlarmName, input);
    const found = [...stored.values()]
      .filter(({ AlarmName }) => AlarmName.startsWith(input.AlarmNamePrefix))
      .map((alarm) => ({ ...alarm, StateValue: 'ALARM' }));
    return {
      MetricAlarms: found.filter(({ AlarmRule }) => AlarmRule === undefined),
      CompositeAlarms: found.filter(({ AlarmRule }) => AlarmRule !== undefined),
    };
  };
  const client = { send } as unknown as CloudWatchClient;
  const deployed = (...teams: ReturnType<typeof team>[]) =>
    new CloudWatchAlarms({ settings: { ...platform, teams }, namespace: 'n', client });
  /** The names of the topics of each alarm that notifies. */
  const topics = (tenantId: string, actions: 'AlarmActions' | 'OKActions' = 'AlarmActions') =>
    Object.fromEntries(
      [...stored.values()]
        .filter((alarm) => alarm.AlarmName.split('/')[1] === tenantId && alarm[actions])
        .map((alarm) => [
          alarm.AlarmName.split('/')[2],
          alarm[actions]!.map((arn) => arn.split(':')[5]).join(' '),
        ]),
    );
  return { deployed, topics };
}

function ensure(alarms: CloudWatchAlarms, tenantId: string) {
  const tenant = {
    tenantId,
    cell: 'c1',
    spec: { members: 3, quotaMiB: 2048 },
    status: { phase: 'available' },
    incarnation: { state: 'formed' },
  } as unknown as TenantRecord;
  const usual = alarmsOf(tenant, platform)!;
  const more = [
    ...warningKinds.map((kind) => warningAlarm(tenantId, platform, kind)),
    lossAlarm(tenantId, platform, { id: 1, message: 'Lost.' }),
  ];
  return alarms.ensure(tenantId, { ...usual, metric: [...usual.metric, ...more] });
}

const withTopic = (own: string) => ({
  page: `all${own}`,
  'client-certificate-expiry': `all${own}`,
  outage: `all critical${own}`,
  'split-brain': `all critical${own}`,
  'paused-or-unsafe': `all${own}`,
  'writes-lost': `all critical${own}`,
});

test("a team's topic gets the beginning and the end of each alert of its tenants, and of no others", async () => {
  const { deployed, topics } = cloudWatch();
  const alarms = deployed(team('pay', topic('pay')), team('web', topic('web')), team('ops'));
  const expected = { 'pay-db': ' pay', 'web-db': ' web', 'ops-db': '', payroll: '' };
  for (const [tenantId, own] of Object.entries(expected)) {
    await ensure(alarms, tenantId);
    await ensure(alarms, tenantId);
    expect(topics(tenantId)).toEqual(withTopic(own));
    expect(topics(tenantId, 'OKActions')).toEqual(withTopic(own));
  }
});

test('a topic in another Region, which CloudWatch would refuse, leaves the tenant its alarms', async () => {
  const { deployed, topics } = cloudWatch();
  await ensure(deployed(team('pay', topic('pay', 'eu-west-1'))), 'pay-db');
  expect(topics('pay-db')).toEqual(withTopic(''));
});

test('the tenants of a new, changed or removed topic are found until their alarms follow it', async () => {
  const { deployed } = cloudWatch();
  for (const tenantId of ['pay-db', 'acme']) await ensure(deployed(), tenantId);
  for (const alarms of [
    deployed(team('pay', topic('one'))),
    deployed(team('pay', topic('two'))),
    deployed(),
  ]) {
    expect(await alarms.withOtherTopics()).toEqual(['pay-db']);
    await ensure(alarms, 'pay-db');
    expect(await alarms.withOtherTopics()).toEqual([]);
  }
});

function localTopics(setting?: unknown, keyPolicy?: unknown) {
  const stateDir = mkdtempSync(join(tmpdir(), 'team-topics-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  const account = { accountId: '000000000000', region: 'us-east-1' };
  const iam = new Iam({ ...account, keyPolicyOf: () => keyPolicy });
  const context = { ...account, stateDir, log: () => {} } as unknown as CloudContext;
  const { topics } = createSns(context, iam, teamTopicsIn(setting));
  const alarm = (tenantId: string) =>
    `arn:aws:cloudwatch:us-east-1:000000000000:alarm:etcd-nanny/${tenantId}/page`;
  const isDelivered = (topicArn: string, tenantId: string) =>
    topics.publish(topicArn, alarm(tenantId), { subject: 'ALARM', message: '{}' }) === undefined;
  return { iam, topics, isDelivered };
}

test('the local cloud has the topics that the setting names, as a value or as text', () => {
  const teams = [team('pay', topic('pay'))];
  for (const setting of [teams, JSON.stringify(teams)]) {
    const { isDelivered } = localTopics(setting);
    expect([topic('pay'), topic('web')].map((arn) => isDelivered(arn, 'pay-db'))).toEqual([true, false]);
  }
});

test("the guide's encrypted topic admits the alarms of the team's tenants, and no others", () => {
  const [arn, keyArn] = [topic('payments-alerts'), 'arn:aws:kms:us-east-1:000000000000:key/k'];
  const template = readFileSync('examples/notifications/team-topic.yaml', 'utf8')
    .replace(/\$\{DeploymentName\}\/\$\{Prefix\}/, 'etcd-nanny/payments-')
    .replaceAll('!Ref Topic', `"${arn}"`)
    .replaceAll(/!Ref AWS::AccountId/g, '"000000000000"')
    .replaceAll(
      /\$\{AWS::(\w+)\}/g,
      (_, name) => ({ Partition: 'aws', Region: 'us-east-1' })[name as string] ?? '000000000000',
    );
  const { Key, TopicPolicy } = parse(template, { logLevel: 'silent' }).Resources;
  const { iam, topics, isDelivered } = localTopics([], Key.Properties.KeyPolicy);
  topics.add(arn, keyArn);
  iam.setResourcePolicy(arn, TopicPolicy.Properties.PolicyDocument);
  expect(['payments-db', 'web-db'].map((tenantId) => isDelivered(arn, tenantId))).toEqual([true, false]);
});
