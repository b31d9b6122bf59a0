import { existsSync } from 'node:fs';
import { App, Stack } from 'aws-cdk-lib';
import { Template } from 'aws-cdk-lib/assertions';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import type * as z from 'zod';
import { assumptions } from '../../../contracts/api/cost/assumptions.ts';
import { alarmKinds } from '../../../contracts/api/monitoring/alarm-names.ts';
import { maxTenantMetrics } from '../../../contracts/api/monitoring/tenant-metrics.ts';
import { serveQueue } from '../../../lambdas/engine/queue.ts';
import { echoName, isEchoName } from '../../../lambdas/features/5-oversight/monitoring/echo-alarms.ts';
import { envSchema as alarms } from '../../../lambdas/functions/alarms/env.ts';
import { envSchema as api } from '../../../lambdas/functions/api/env.ts';
import { envSchema as join } from '../../../lambdas/functions/join/env.ts';
import { envSchema as register } from '../../../lambdas/functions/register/env.ts';
import { callerEnvSchema, controllerEnvSchema } from '../../../lambdas/functions/shared/env.ts';
import { echoKinds } from '../../../lambdas/model/tenant-alarm.ts';
import { AlarmTopic } from '../../../lib/constructs/alarm-topic.ts';
import {
  flat,
  fullContext,
  type Json,
  localContext,
  type Resource,
  type Synthesized,
  synthesize,
} from '../synth.ts';

const schemas: Record<string, z.ZodObject> = {
  ApiFunction: api,
  CellC1JoinFunction: join,
  CellC1CreateFunction: callerEnvSchema,
  CellC1DeleteFunction: controllerEnvSchema,
  CellC1ScaleFunction: callerEnvSchema,
  CellC1PatchFunction: callerEnvSchema,
  CellC1RemediateFunction: callerEnvSchema,
  CellC1RestoreFunction: callerEnvSchema,
  CellC1SweepFunction: callerEnvSchema,
  CellC1AlarmsFunction: alarms,
  RegistrationRegisterFunction: register,
};

let app: Synthesized;
beforeAll(async () => {
  app = await synthesize(localContext);
});

const functionOf = (name: string): Resource =>
  app.of('AWS::Lambda::Function').find(({ logicalId }) => logicalId.startsWith(name)) as Resource;
const byType = (type: string, test: (properties: Json) => boolean) =>
  app.of(type).filter(({ Properties }) => test(Properties));

describe('the guard against destroying', () => {
  it('depends on everything else in its stack, so that it runs before anything is deleted', () => {
    const { Resources } = app.templates['etcd-nanny-control-plane'];
    const [id, guard] = Object.entries<Json>(Resources).find(
      ([, { Type }]) => Type === 'Custom::TenantGuard',
    )!;
    expect(guard.Properties.DestroyWithTenants).toBe(false);
    const others = Object.keys(Resources).filter((other) => !other.startsWith('TenantGuard'));
    expect(others.filter((other) => !guard.DependsOn.includes(other))).toEqual([]);
    expect(others.length).toBeGreaterThan(50);
    expect(id).toMatch(/^TenantGuard/);
  });
});

describe('functions', () => {
  it('are all built alike: arm64, Node 24, ESM entry, own log group with retention', () => {
    const functions = app.of('AWS::Lambda::Function');
    expect(functions).toHaveLength(21);
    for (const { Properties } of functions) {
      expect(Properties).toMatchObject({
        Architectures: ['arm64'],
        Runtime: 'nodejs24.x',
        Handler: 'index.handler',
        LoggingConfig: { LogFormat: 'JSON', LogGroup: expect.anything() },
      });
    }
    for (const { Properties } of app.of('AWS::Logs::LogGroup')) expect(Properties.RetentionInDays).toBe(30);
  });

  it.each(Object.keys(schemas))('%s gets exactly the environment that its schema wants', (name) => {
    const { NODE_OPTIONS, ...own } = flat(functionOf(name).Properties.Environment.Variables);
    expect(NODE_OPTIONS).toBe('--enable-source-maps');
    const schema = schemas[name] as z.ZodObject;
    expect(Object.keys(own).sort()).toEqual(Object.keys(schema.shape).sort());
    const text = JSON.stringify(own).replace(/<CellC1Queues(\w+?)[0-9A-F]{8}>/g, 'https://sqs.local/$1');
    expect(schema.safeParse(JSON.parse(text)).error).toBeUndefined();
  });

  it('may send themselves messages for as long as there is work: Lambda would stop them after 16', () => {
    for (const { logicalId, Properties } of app.of('AWS::Lambda::Function'))
      expect([logicalId, Properties.RecursiveLoop]).toEqual([logicalId, 'Allow']);
  });

  it('are deleted before their network interfaces, and these before the roles that delete them', () => {
    const { Resources } = app.templates['etcd-nanny-c1-functions'];
    const needs = (id: string, seen = new Set<string>()): Set<string> => {
      for (const next of [Resources[id].DependsOn ?? []].flat())
        if (!seen.has(next)) needs(next, seen.add(next));
      return seen;
    };
    const inVpc = app.of('AWS::Lambda::Function').filter(({ Properties }) => Properties.VpcConfig);
    expect(inVpc.length).toBeGreaterThanOrEqual(8);
    for (const { logicalId, Properties } of inVpc) {
      const before = [...needs(logicalId)];
      const waits = before.filter((id) => Resources[id].Type === 'Custom::NetworkRelease');
      expect([logicalId, waits.length]).toEqual([logicalId, 4]);
      const [role] = Properties.Role['Fn::GetAtt'];
      const policies = app
        .of('AWS::IAM::Policy')
        .filter(({ Properties: { Roles } }) => Roles.some(({ Ref }: Json) => Ref === role));
      const ofWaits = waits.flatMap((id) => [...needs(id)]);
      for (const id of [role, ...policies.map((policy) => policy.logicalId)]) expect(ofWaits).toContain(id);
    }
  });

  it('that call nannies run in the VPC; the others do not need to', () => {
    const inVpc = Object.keys(schemas).filter((name) => functionOf(name).Properties.VpcConfig);
    const outside = [
      'ApiFunction',
      'CellC1JoinFunction',
      'CellC1AlarmsFunction',
      'RegistrationRegisterFunction',
    ];
    expect(inVpc).toEqual(Object.keys(schemas).filter((name) => !outside.includes(name)));
  });

  it('offer the etcd versions of the settings', () => {
    const { ETCD_VERSIONS } = functionOf('ApiFunction').Properties.Environment.Variables;
    expect(JSON.parse(ETCD_VERSIONS)).toEqual({ default: '3.6.18', offered: ['3.5.37', '3.6.18'] });
  });
});

describe('queues', () => {
  it('hide a message six times as long as its function may run, and end in a dead-letter queue', () => {
    const queues = byType('AWS::SQS::Queue', (queue) => queue.RedrivePolicy);
    expect(queues).toHaveLength(10);
    for (const { Properties } of queues) {
      expect(Properties.VisibilityTimeout).toBe(6 * functionOf('CellC1CreateFunction').Properties.Timeout);
      expect(Properties.RedrivePolicy.maxReceiveCount).toBe(5);
    }
  });

  it('refuse plain HTTP, all of them', () => {
    const policies = app
      .of('AWS::SQS::QueuePolicy')
      .map(({ Properties }) => flat(Properties.PolicyDocument.Statement));
    expect(policies).toHaveLength(app.of('AWS::SQS::Queue').length);
    for (const statements of policies)
      expect(statements).toContainEqual(
        expect.objectContaining({ Effect: 'Deny', Condition: { Bool: { 'aws:SecureTransport': 'false' } } }),
      );
  });

  it('are read with partial batch failures: one bad message never repeats the others', () => {
    const sources = app.of('AWS::Lambda::EventSourceMapping');
    expect(sources).toHaveLength(10);
    for (const { Properties } of sources)
      expect(Properties.FunctionResponseTypes).toEqual(['ReportBatchItemFailures']);
  });
});

describe('triggers', () => {
  it('wake the sweep each minute, and at the end of each task of our own cluster', () => {
    const [schedule] = byType('AWS::Events::Rule', (rule) =>
      /^<CellC1SweepFunction/.test(flat(rule.Targets[0].Arn)),
    );
    expect(schedule?.Properties.ScheduleExpression).toBe('rate(1 minute)');
    const [tasks] = byType('AWS::Events::Rule', (rule) => rule.EventPattern);
    expect(flat(tasks?.Properties.EventPattern)).toEqual({
      source: ['aws.ecs'],
      'detail-type': ['ECS Task State Change'],
      detail: {
        clusterArn: [expect.stringMatching(/^<Cluster/)],
        lastStatus: ['STOPPING', 'DEPROVISIONING', 'STOPPED'],
      },
    });
    expect(flat(tasks?.Properties.Targets[0].Arn)).toMatch(/^<CellC1QueuesSweep/);
  });

  it('invoke every VPC function daily, so that Lambda never sets it to Inactive', async () => {
    const daily = app
      .of('AWS::Events::Rule')
      .filter(({ Properties }) => Properties.ScheduleExpression === 'rate(1 day)')
      .flatMap(({ Properties }) => Properties.Targets);
    // A mapping may be in another stack than its queue and function.
    const idOf = (reference: Json) => /^<(\w+?[0-9A-F]{8})/.exec(flat(reference))?.[1];
    const invoked = app
      .of('AWS::Lambda::EventSourceMapping')
      .filter(({ Properties }) => daily.some(({ Arn }) => idOf(Arn) === idOf(Properties.EventSourceArn)))
      .map(({ Properties }) => idOf(Properties.FunctionName));
    const inVpc = app.of('AWS::Lambda::Function').filter(({ Properties }) => Properties.VpcConfig);
    expect(inVpc.length).toBeGreaterThan(0);
    expect(invoked.sort()).toEqual(inVpc.map(({ logicalId }) => logicalId).sort());

    const log = { info: vi.fn(), warn: vi.fn(), error: vi.fn() };
    const reconcile = vi.fn();
    const Records = daily.map(({ Input }, index) => ({ messageId: String(index), body: Input }));
    expect(await serveQueue({ Records }, log, reconcile)).toEqual({ batchItemFailures: [] });
    expect([reconcile.mock.calls, log.error.mock.calls]).toEqual([[], []]);
  });

  it('wake the sweep when an alarm of a tenant changes, and at no other', () => {
    const [alarms] = byType('AWS::Events::Rule', (rule) => rule.EventPattern?.source[0] === 'aws.cloudwatch');
    expect(flat(alarms?.Properties.EventPattern)).toEqual({
      source: ['aws.cloudwatch'],
      'detail-type': ['CloudWatch Alarm State Change'],
      detail: { alarmName: [{ prefix: 'etcd-nanny/' }] },
    });
    expect(flat(alarms?.Properties.Targets[0].Arn)).toMatch(/^<CellC1QueuesSweep/);
  });

  it('wake the sweep when Fargate is going to retire tasks, wherever the notice names them', () => {
    const [retirements] = byType(
      'AWS::Events::Rule',
      (rule) => rule.EventPattern?.source[0] === 'aws.health',
    );
    expect(flat(retirements?.Properties.EventPattern)).toEqual({
      source: ['aws.health'],
      'detail-type': ['AWS Health Event'],
      detail: { service: ['ECS'], eventTypeCode: ['AWS_ECS_TASK_PATCHING_RETIREMENT'] },
    });
    expect(flat(retirements?.Properties.Targets[0].Arn)).toMatch(/^<CellC1QueuesSweep/);
  });
});

describe('APIs', () => {
  it('accept signed calls only', () => {
    const routes = app.of('AWS::ApiGatewayV2::Route').map(({ Properties }) => Properties);
    expect(routes.map((route) => [route.RouteKey, route.AuthorizationType])).toEqual([
      ['ANY /v1/{proxy+}', 'AWS_IAM'],
    ]);
    const methods = app.of('AWS::ApiGateway::Method').map(({ Properties }) => Properties);
    expect(methods.map((method) => [method.HttpMethod, method.AuthorizationType])).toEqual(
      Array.from({ length: 6 }, () => ['POST', 'AWS_IAM']),
    );
    expect(
      app
        .of('AWS::ApiGateway::Resource')
        .map(({ Properties }) => Properties.PathPart)
        .sort(),
    ).toEqual(['join', 'renew', 'report', 'stop', 'storage', 'work']);
  });

  it('keep the join API private: only this account, only through the endpoint of the cell', () => {
    const [api] = app.of('AWS::ApiGateway::RestApi');
    expect(api?.Properties.EndpointConfiguration.Types).toEqual(['PRIVATE']);
    const endpoint = expect.stringMatching(/^<EndpointsExecuteApi/);
    const statements = flat(api?.Properties.Policy.Statement);
    expect(statements).toEqual([
      expect.objectContaining({
        Effect: 'Allow',
        Principal: { AWS: expect.stringMatching(/:root$/) },
        Condition: { StringEquals: { 'aws:SourceVpce': endpoint } },
      }),
      expect.objectContaining({
        Effect: 'Deny',
        Principal: { AWS: '*' },
        Condition: { StringNotEquals: { 'aws:SourceVpce': endpoint } },
      }),
    ]);
  });
});

it('has as many resources with a monthly charge as docs/reference/cost.md says', () => {
  const { cellAlarmMetrics, fleetAlarmMetrics, kmsKeys, dashboards, queues, interfaceEndpoints } =
    assumptions;
  const endpoints = byType('AWS::EC2::VPCEndpoint', ({ VpcEndpointType }) => VpcEndpointType === 'Interface');
  const metricsOf = ({ Properties }: Resource) =>
    Properties.Metrics?.filter(({ MetricStat }: Json) => MetricStat !== undefined) ?? [Properties];
  expect({
    alarmMetrics: app.of('AWS::CloudWatch::Alarm').flatMap(metricsOf).length,
    kmsKeys: app.of('AWS::KMS::Key').length,
    composites: app.of('AWS::CloudWatch::CompositeAlarm').length,
    dashboards: app.of('AWS::CloudWatch::Dashboard').length,
    queues: app.of('AWS::Lambda::EventSourceMapping').length,
    interfaceEndpoints: endpoints.length,
  }).toEqual({
    alarmMetrics: cellAlarmMetrics + fleetAlarmMetrics,
    kmsKeys,
    composites: assumptions.cellCompositeAlarms + 2,
    dashboards,
    queues,
    interfaceEndpoints,
  });
});

describe('alarms', () => {
  const alarms = () => app.of('AWS::CloudWatch::Alarm').map(({ Properties }) => flat(Properties));
  const composites = () =>
    app.of('AWS::CloudWatch::CompositeAlarm').map(({ Properties }) => flat(Properties));

  it("page once for each cell's control plane or storm, and once for the API, a zone or a fleet upgrade", () => {
    const paging = [...alarms(), ...composites()].filter(({ AlarmActions }) => AlarmActions !== undefined);
    expect(paging.map(({ AlarmName }) => AlarmName).sort()).toEqual([
      'etcd-nanny-c1-control-plane',
      'etcd-nanny-c1-data-at-risk',
      'etcd-nanny-c1-storm-not-writable',
      'etcd-nanny-c1-storm-stop',
      'etcd-nanny-c1-sweep-silent',
      'etcd-nanny-c1-tenants-unseen',
      'etcd-nanny-control-plane',
      'etcd-nanny-fleet-patch-stopped',
      'etcd-nanny-test-alert',
      'etcd-nanny-zone-outage',
    ]);
    expect(new Set(paging.map(({ AlarmActions }) => JSON.stringify(AlarmActions[0]))).size).toBe(1);
    for (const { AlarmDescription } of paging)
      expect(AlarmDescription).toMatch(/Dashboard: https:\S+-fleet /);
    const rules = composites()
      .map(({ AlarmRule }) => AlarmRule)
      .join();
    const reachesTopic = (name: string) =>
      rules.includes(`ALARM("${name}")`) || paging.some(({ AlarmName }) => AlarmName === name);
    // An alarm on all cells together leaves the page to the alarm of the cell.
    for (const { AlarmName: name } of alarms().filter(({ AlarmName }) => !isEchoName(AlarmName)))
      expect(reachesTopic(name) || reachesTopic(name.replace('nanny-', 'nanny-c1-')), name).toBe(true);
  });

  it('exist before the composite alarms that name them', () => {
    const all = app.of('AWS::CloudWatch::Alarm');
    for (const { Properties, DependsOn } of app.of('AWS::CloudWatch::CompositeAlarm') as Json[])
      for (const [, name] of Properties.AlarmRule.matchAll(/"([^"]+)"/g))
        expect(DependsOn, name).toContain(all.find((each) => each.Properties.AlarmName === name)?.logicalId);
  });

  it('say what to do, in a runbook that exists', () => {
    const described = [...alarms(), ...composites()].map(({ AlarmDescription }) => AlarmDescription);
    for (const text of described) {
      const [, file] =
        /What to do: (docs\/(runbooks\/[a-z-]+)\.md) \(To read it, run: nanny docs \2\)$/i.exec(text) ?? [];
      expect(file, text).toBeDefined();
      expect(existsSync(new URL(`../../../${file}`, import.meta.url)), file).toBe(true);
    }
    for (const kind of alarmKinds)
      expect(existsSync(new URL(`../../../docs/runbooks/${kind}.md`, import.meta.url)), kind).toBe(true);
  });

  it('of a storm suppress tenant pages for 15 more minutes', () => {
    const [echo] = alarms().filter(({ AlarmName }) => AlarmName === 'etcd-nanny-c1-storm-echo-1');
    expect(echo).toMatchObject({
      Dimensions: [{ Name: 'Cell', Value: 'c1' }],
      MetricName: 'StormStop',
      Period: 60,
      EvaluationPeriods: 15,
      DatapointsToAlarm: 1,
      TreatMissingData: 'notBreaching',
    });
  });

  it('are mailed without a filter, which could drop them all', () => {
    const stack = new Stack(new App(), 'mails');
    new AlarmTopic(stack, 'Pages', { deploymentName: 'prod', email: 'oncall@example.com' });
    const found = Template.fromStack(stack).findResources('AWS::SNS::Subscription');
    expect(Object.values<Json>(found).map(({ Properties }) => Properties)).toEqual([
      { Protocol: 'email', Endpoint: 'oncall@example.com', TopicArn: expect.anything() },
    ]);
  });

  it('of a storm are enough for all tenants: CloudWatch allows one alarm in at most 150 rules', async () => {
    const { of } = await synthesize(fullContext);
    const names = of('AWS::CloudWatch::Alarm').map(({ Properties }) => Properties.AlarmName);
    const [count] = of('AWS::Lambda::Function').flatMap(
      ({ Properties }) => Properties.Environment?.Variables?.ECHO_ALARMS ?? [],
    );
    expect(Number(count)).toBeGreaterThan(1);
    for (const kind of echoKinds) expect(names).toContain(echoName('prod', 'c3', kind, Number(count)));
  });

  it("use at most ten metrics, which is CloudWatch's limit", () => {
    for (const { Metrics = [] } of alarms())
      expect(Metrics.filter(({ MetricStat }: Json) => MetricStat).length).toBeLessThanOrEqual(10);
  });

  it('are explained by dashboards that stay within the limits of CloudWatch with three cells', async () => {
    const { of } = await synthesize(fullContext);
    const widgets = of('AWS::CloudWatch::Dashboard').flatMap(
      ({ Properties }) => JSON.parse(flat(Properties.DashboardBody)).widgets,
    );
    for (const {
      properties: { query = '', alarms: arns = [] },
    } of widgets) {
      expect(query.split('SOURCE ').length - 1).toBeLessThanOrEqual(50);
      expect(arns.length).toBeLessThanOrEqual(100);
    }
    const names = of('AWS::CloudWatch::Alarm').map(({ Properties }) => Properties.AlarmName);
    const shown = JSON.stringify(widgets).match(/(?<=:alarm:)prod-c\d[\w-]+/g);
    expect(shown.sort()).toEqual(names.filter((name) => /^prod-c\d/.test(name) && !isEchoName(name)).sort());
  });

  it('are published to an encrypted topic', () => {
    expect(flat(app.of('AWS::SNS::Topic')[0]?.Properties.KmsMasterKeyId)).toMatch(/^<PagesKey\w+\.Arn>$/);
  });

  it('of tenants are drawn on a dashboard where the tenant is chosen', () => {
    const bodies = app
      .of('AWS::CloudWatch::Dashboard')
      .map(({ Properties }) => JSON.parse(flat(Properties.DashboardBody)));
    expect(bodies).toHaveLength(2);
    const tenant = bodies.find(({ variables }) => variables !== undefined);
    expect(tenant.variables[0]).toMatchObject({ pattern: 'choose-a-tenant', inputType: 'select' });
    expect(tenant.widgets.filter(({ type }) => type === 'metric')).toHaveLength(maxTenantMetrics);
    for (const widget of tenant.widgets) expect(JSON.stringify(widget)).toContain('choose-a-tenant');
  });
});
