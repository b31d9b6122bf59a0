import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { judgeImages } from '../../../cli/check/deployed/tenants.ts';
import type { Finding } from '../../../cli/check/finding.ts';
import { type CliWorld, createWorldWithReadyTenant } from '../world.ts';
import { stack } from './accounts.ts';
import { type Recorded, Refusal, standInForAws } from './aws-stand-in.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithReadyTenant();
});
afterEach(() => world.close());

const topic = 'arn:aws:sns:us-east-1:123456789012:pages';
const queue = 'https://sqs.us-east-1.amazonaws.com/123456789012';
const outputs = (values: Readonly<Record<string, string>>) => ({
  Outputs: Object.entries(values).map(([OutputKey, OutputValue]) => ({ OutputKey, OutputValue })),
});

const resources: Readonly<Record<string, readonly (readonly [string, string, string, string?])[]>> = {
  'etcd-nanny-c1-functions': [
    ['CellC1CreateFunction0A1B2C3D', 'AWS::Lambda::Function', 'create'],
    ['CellC1SweepFunction0A1B2C3D', 'AWS::Lambda::Function', 'sweep'],
    ['CellC1QueuesCreate0A1B2C3D', 'AWS::SQS::Queue', `${queue}/create`],
    ['CellC1QueuesCreateDead0A1B2C3D', 'AWS::SQS::Queue', `${queue}/create-dead`],
  ],
  'etcd-nanny-control-plane': [
    ['FleetAlarmsSweepSilent0A1B2C3D', 'AWS::CloudWatch::Alarm', 'etcd-nanny-sweep-silent'],
  ],
  'etcd-nanny-state': [
    ['Table0A1B2C3D', 'AWS::DynamoDB::Table', 'table-1', 'Retain'],
    ['Backups0A1B2C3D', 'AWS::S3::Bucket', 'backups-1', 'Retain'],
  ],
  'etcd-nanny-c1-fleet': [['EbsTaskDefinition0A1B2C3D', 'AWS::ECS::TaskDefinition', 'arn:newest']],
};

const errors = (...values: number[]) => ({
  MetricDataResults: values.map((value, index) => ({
    Id: `f${index}`,
    Label: 'Errors',
    Values: [value],
    Timestamps: [1_766_000_000],
    StatusCode: 'Complete',
  })),
  Messages: [],
});

/** A healthy deployment whose pages go to a mail address. */
const well = (url: string): Recorded => ({
  'cloudformation:DescribeStacks': {
    Stacks: [
      stack('etcd-nanny-control-plane', 'UPDATE_COMPLETE', outputs({ ApiUrl: url, PagesTopicArn: topic })),
      stack('etcd-nanny-state', 'CREATE_COMPLETE', { EnableTerminationProtection: true }),
      stack('etcd-nanny-c1-fleet', 'UPDATE_COMPLETE', { EnableTerminationProtection: true }),
      stack('etcd-nanny-c1-functions', 'CREATE_COMPLETE'),
      // The check must ignore the stacks of another deployment.
      stack('etcd-nanny-two-control-plane', 'UPDATE_ROLLBACK_FAILED', outputs({ ApiUrl: 'https://two' })),
    ],
  },
  'cloudformation:ListStackResources': ({ StackName }: { StackName: string }) => ({
    StackResourceSummaries: resources[StackName]?.map(
      ([LogicalResourceId, ResourceType, PhysicalResourceId]) => ({
        LogicalResourceId,
        PhysicalResourceId,
        ResourceType,
        LastUpdatedTimestamp: 1_766_000_000,
        ResourceStatus: 'CREATE_COMPLETE',
      }),
    ),
  }),
  'cloudformation:GetTemplate': ({ StackName }: { StackName: string }) => ({
    TemplateBody: JSON.stringify({
      Resources: Object.fromEntries(
        (resources[StackName] ?? []).map(([id, Type, , DeletionPolicy]) => [id, { Type, DeletionPolicy }]),
      ),
    }),
  }),
  'monitoring:GetMetricData': errors(1, 0),
  'monitoring:DescribeAlarms': { MetricAlarms: [], CompositeAlarms: [] },
  'sqs:GetQueueAttributes': { Attributes: { ApproximateNumberOfMessages: '0' } },
  'sns:ListSubscriptionsByTopic': {
    Subscriptions: [
      { SubscriptionArn: `${topic}:1`, Protocol: 'email', Endpoint: 'ops@example.com', TopicArn: topic },
    ],
  },
});

async function check(changed: Recorded = {}, ...args: string[]) {
  const aws = await standInForAws({ ...well(world.url), ...changed });
  try {
    return await world.run(['check', ...args], { env: { NANNY_URL: world.url, AWS_ENDPOINT_URL: aws.url } });
  } finally {
    await aws.close();
  }
}

const finding = async (id: string, changed: Recorded): Promise<Finding> =>
  (await check(changed, '--json')).json.findings.find((one: Finding) => one.id === id);

describe('nanny check', () => {
  test("names the holders of root's certificates, and warns of a tenant without authentication", async () => {
    await world.run(['cert', 'issue', 'acme', '--user', 'root']);
    const [{ requestedBy }] = await world.api.store.listClients('acme');
    expect(await finding('authentication', {})).toMatchObject({
      level: 'ok',
      says: `on in every tenant; root has valid certificates in acme (${requestedBy})`,
    });
    await world.run(['update', 'acme', '--auth', 'off', '--yes']);
    expect(await finding('authentication', {})).toMatchObject({
      level: 'warning',
      remedy: expect.stringContaining('nanny update acme --auth on'),
    });
  });

  test('finds no problem in a healthy deployment, and says what cdk destroy would leave', async () => {
    const { code, out, err } = await check();
    expect([err, out.replace(world.url, 'https://api')]).toMatchInlineSnapshot(`
      [
        "",
        "✓ API                  https://api
      ✓ Stacks               4, none failed or in progress
      ✓ Functions            2 functions, 1 error in the last hour
      ✓ Dead letters         none
      ✓ Alarms               none firing
      ✓ Alerting             email ops@example.com
      ✓ Tenants              1 tenant: 1 ready
      ✓ etcd versions        no tenant uses a deprecated version
      - Members' image       no members to check
      ✓ Backups              all fresh, and verified where a drill was due
      - Second site          none: the backups exist only in this Region
      - Deleted tenants      none has backups
      ✓ Certificates         every tenant's CA is valid for 90 days or more; no client certificate or client CA needs renewal
      ✓ Authentication       on in every tenant
      - Removal              cdk destroy is blocked by 1 tenant and the protection of 2 stacks, and leaves DynamoDB Table table-1, S3 Bucket backups-1

      All 11 checks passed.",
      ]
    `);
    expect(code).toBe(0);
  });

  test('warns that a trial is not for production, and passes', async () => {
    const given = outputs({ ApiUrl: world.url, PagesTopicArn: topic, Trial: 'true' });
    const Stacks = [stack('etcd-nanny-control-plane', 'CREATE_COMPLETE', given)];
    const { code, out } = await check({ 'cloudformation:DescribeStacks': { Stacks } });
    expect(out).toMatch(/^! Trial +this is a trial deployment, which is not for production$/m);
    expect(code).toBe(0);
  });

  test('finds functions that fail, the worst first', async () => {
    expect(await finding('functions', { 'monitoring:GetMetricData': errors(2, 31) })).toMatchObject({
      level: 'problem',
      says: '33 errors in the last hour: sweep 31, create 2',
      page: 'docs/runbooks/function-errors.md',
    });
  });

  test('finds dead letters, alarms and mail addresses that have not confirmed', async () => {
    const left = { Attributes: { ApproximateNumberOfMessages: '3' } };
    expect(await finding('dead-letters', { 'sqs:GetQueueAttributes': left })).toMatchObject({
      level: 'problem',
      says: expect.stringContaining('create-dead 3'),
    });
    const on = (AlarmName: string) => ({
      AlarmName,
      AlarmDescription: `${AlarmName}. What to do: docs/runbooks/x.md`,
    });
    const alarms = ({ AlarmNamePrefix }: { AlarmNamePrefix: string }) => ({
      MetricAlarms:
        AlarmNamePrefix === 'etcd-nanny-'
          ? [on('etcd-nanny-sweep-silent'), on('etcd-nanny-two-sweep-silent')]
          : [on('etcd-nanny/acme/space')],
    });
    expect(await finding('alarms', { 'monitoring:DescribeAlarms': alarms })).toMatchObject({
      level: 'problem',
      says: 'etcd-nanny-sweep-silent, etcd-nanny/acme/space are firing',
      remedy: expect.stringContaining('docs/runbooks/x.md'),
    });
    const pending = {
      SubscriptionArn: 'PendingConfirmation',
      Protocol: 'email',
      Endpoint: 'ops@example.com',
    };
    expect(
      await finding('pages', { 'sns:ListSubscriptionsByTopic': { Subscriptions: [pending] } }),
    ).toMatchObject({
      level: 'warning',
      says: 'email ops@example.com has not confirmed: alarms do not reach it',
    });
    expect(await finding('pages', { 'sns:ListSubscriptionsByTopic': { Subscriptions: [] } })).toMatchObject({
      level: 'warning',
      remedy: expect.stringContaining(`--topic-arn ${topic}`),
    });
  });

  test('finds members of an older image', async () => {
    const { json: acme } = await world.run(['get', 'acme', '--json']);
    const members = acme.members.map((member: object) => ({ ...member, made: { taskDefinition: 'arn:3' } }));
    expect(judgeImages([{ ...acme, members }], ['arn:3', 'arn:4'])).toMatchObject({ level: 'ok' });
    expect(judgeImages([{ ...acme, members }], ['arn:5', 'arn:4'])).toMatchObject({
      level: 'warning',
      says: 'members of these tenants run an older image: acme',
      remedy: expect.stringContaining('nanny upgrade acme'),
    });
  });

  test('names a missing permission, and runs the other checks', async () => {
    const refused = new Refusal('AuthorizationError', 'User: x is not authorized', 403);
    const { code, out, err } = await check({ 'sns:ListSubscriptionsByTopic': refused });
    expect([code, out]).toEqual([1, expect.stringContaining('? Alerting')]);
    expect(out).toContain('could not check: you lack the permission sns:ListSubscriptionsByTopic');
    expect(out).toContain('✓ Backups');
    expect(err).toBe('');
  });

  test('reports that this account has no such deployment', async () => {
    const { code, json } = await check({ 'cloudformation:DescribeStacks': { Stacks: [] } }, '--json');
    const unknown = json.findings.filter(({ level }: Finding) => level === 'unknown');
    expect([code, unknown[0]]).toEqual([
      1,
      expect.objectContaining({ id: 'stacks', says: expect.stringContaining(`has the API ${world.url}`) }),
    ]);
    expect(json.findings[0]).toMatchObject({ id: 'api', level: 'ok' });
  });

  test('reports that the API does not answer, and runs the other checks', async () => {
    const aws = await standInForAws(well('http://127.0.0.1:1'));
    const env = { NANNY_URL: 'http://127.0.0.1:1', AWS_ENDPOINT_URL: aws.url };
    const refusing = () =>
      Promise.reject(Object.assign(new TypeError('fetch failed'), { cause: { code: 'EHOSTDOWN' } }));
    const { code, out } = await world.run(['check'], { env, fetch: refusing as typeof fetch });
    await aws.close();
    expect([code, out]).toEqual([
      1,
      expect.stringMatching(/^\? API .*Nothing answers at http:\/\/127.0.0.1:1/),
    ]);
    expect(out).toContain('✓ Dead letters');
  });
});
