import { readFileSync } from 'node:fs';
import path from 'node:path';
import { App, Stack, Validations } from 'aws-cdk-lib';
import { AwsSolutionsChecks } from 'cdk-nag';
import { beforeAll, describe, expect, it } from 'vitest';
import { EtcdNannyStage } from '../../../lib/deployment.ts';
import { schemaProblems } from '../../truth/schemas.ts';
import {
  existingVpcContext,
  flat,
  fullContext,
  type Json,
  lastingContext,
  localContext,
  type Synthesized,
  synthesize,
} from '../synth.ts';

const variants: Record<string, Record<string, unknown>> = {
  local: localContext,
  lasting: lastingContext,
  'three cells, NAT and tokens': fullContext,
  'existing VPC': existingVpcContext,
};

describe.each(Object.entries(variants))('every stack (%s)', (_name, context) => {
  let app: Synthesized;
  beforeAll(async () => {
    app = await synthesize(context);
  });

  it('passes cdk-nag and the rules of CloudFormation', () => {
    expect(app.report.pluginReports.flatMap((plugin: Json) => plugin.violations)).toEqual([]);
  });

  it('has only properties that CloudFormation’s schemas know', () => {
    expect(Object.values(app.templates).flatMap(schemaProblems)).toEqual([]);
  });

  it('has no log group that keeps its lines for ever', () => {
    const groups = app.of('AWS::Logs::LogGroup');
    expect(groups.length).toBeGreaterThan(10);
    for (const { logicalId, Properties } of groups)
      expect([logicalId, Properties.RetentionInDays]).toEqual([logicalId, 30]);
  });

  it('has no alarm that fires while its metric has not yet begun', () => {
    const onSilence = app
      .of('AWS::CloudWatch::Alarm')
      .filter(({ Properties }) => Properties.TreatMissingData === 'breaching');
    expect(onSilence.length).toBeGreaterThan(1);
    for (const { logicalId, Properties } of onSilence) {
      const minutes = Properties.WarmUpConfiguration?.WarmUpPeriodDurationInMinutes ?? 0;
      expect(minutes * 60, logicalId).toBeGreaterThan(Properties.Period * Properties.EvaluationPeriods);
    }
  });

  it('has a log group for everything that writes logs', () => {
    const groups = new Set(app.of('AWS::Logs::LogGroup').map(({ logicalId }) => logicalId));
    const known = (value: Json) => groups.has(flat(value).replace(/^<|[.>].*$/g, ''));
    for (const { logicalId, Properties } of app.of('AWS::Lambda::Function'))
      expect([logicalId, known(Properties.LoggingConfig?.LogGroup ?? '')]).toEqual([logicalId, true]);
    for (const { Properties } of app.of('AWS::ECS::TaskDefinition'))
      for (const { LogConfiguration } of Properties.ContainerDefinitions)
        expect(known(LogConfiguration.Options['awslogs-group'])).toBe(true);
    for (const { Properties } of app.of('AWS::EC2::FlowLog'))
      expect(known(Properties.LogGroupName)).toBe(true);
    for (const { Properties } of app.of('AWS::ApiGatewayV2::Stage'))
      expect(known(Properties.AccessLogSettings.DestinationArn)).toBe(true);
  });

  it('tags its resources with project, stack, deployment and version', () => {
    const { version } = JSON.parse(
      readFileSync(path.resolve(import.meta.dirname, '../../../package.json'), 'utf8'),
    );
    const types = [
      'AWS::DynamoDB::Table',
      'AWS::S3::Bucket',
      'AWS::KMS::Key',
      'AWS::EC2::VPC',
      'AWS::ECS::Cluster',
      'AWS::ECS::TaskDefinition',
      'AWS::Lambda::Function',
      'AWS::SQS::Queue',
      'AWS::Logs::LogGroup',
    ];
    for (const [stack, template] of Object.entries(app.templates))
      for (const [id, { Type, Properties }] of Object.entries<Json>(template.Resources)) {
        if (!types.includes(Type)) continue;
        const tags = Object.fromEntries(Properties.Tags.map(({ Key, Value }: Json) => [Key, Value]));
        expect([id, tags]).toEqual([
          id,
          expect.objectContaining({
            'etcd-nanny:project': 'etcd-nanny',
            'etcd-nanny:stack': stack,
            'etcd-nanny:deployment': context.deploymentName ?? 'etcd-nanny',
            'etcd-nanny:version': version,
          }),
        ]);
      }
  });

  it('has outputs for what people look for: addresses, table, bucket, image and log groups', () => {
    const outputs = Object.values(app.templates).flatMap((template: Json) =>
      Object.keys(template.Outputs ?? {}),
    );
    for (const wanted of [
      'ApiUrl',
      'TableName',
      'BackupBucketName',
      'NodeImageUri',
      'VpcId',
      'NamespaceName',
    ])
      expect(outputs).toContain(wanted);
    const named = outputs.filter((name) => /LogGroup$/.test(name));
    // Log groups of flow logs have no output: they are found by their VPC.
    // Nor has the access log of earlier releases, to which nothing writes.
    expect(named.length).toBe(
      app
        .of('AWS::Logs::LogGroup')
        .filter(({ logicalId }) => !/^(FlowLogs|TenantApiAccessLog)/.test(logicalId)).length,
    );
  });
});

describe('a deployment as a stage of another app', () => {
  it('is the same stacks, under the name of the stage, and passes cdk-nag', () => {
    const flags = JSON.parse(
      readFileSync(path.resolve(import.meta.dirname, '../../../cdk.json'), 'utf8'),
    ).context;
    const app = new App({ context: { ...flags, 'aws:cdk:bundling-stacks': [] } });
    Validations.of(app).addPlugins(new AwsSolutionsChecks(app));
    const env = { account: '111122223333', region: 'eu-west-1' };
    const stage = new EtcdNannyStage(app, 'Test', {
      env,
      settings: { cells: 2, ephemeral: true, nodeImageUri: localContext.nodeImageUri },
    });
    const names = app
      .synth()
      .getNestedAssembly('assembly-Test')
      .stacks.map(({ stackName }) => stackName);
    expect(names.sort()).toEqual(
      [
        ...['c1', 'c2'].flatMap((id) =>
          ['alarms', 'fleet', 'functions', 'network'].map((part) => `${id}-${part}`),
        ),
        'control-plane',
        'guard',
        'state',
      ].map((part) => `Test-etcd-nanny-${part}`),
    );
    expect(stage.deployment.cells.map(({ id }) => id)).toEqual(['c1', 'c2']);
  });

  it('refuses a wrong setting like the app does', () => {
    const build = () => new EtcdNannyStage(new App(), 'Test', { settings: { cels: 2 } as never });
    expect(build).toThrow(/cels: unknown key/);
  });
});

describe('termination protection', () => {
  const protectedStacks = (context: Record<string, unknown>) => {
    const app = new App({ context: { 'aws:cdk:bundling-stacks': [] } });
    const stage = new EtcdNannyStage(app, 'S', { settings: context });
    return stage.node.children
      .filter((child) => Stack.isStack(child) && child.terminationProtection)
      .map(({ node }) => node.id);
  };

  it('is on for all stacks that hold data or members, and off for a trial deployment', () => {
    const image = { nodeImageUri: localContext.nodeImageUri };
    expect(protectedStacks(image)).toEqual([
      'etcd-nanny-state',
      'etcd-nanny-c1-network',
      'etcd-nanny-c1-fleet',
    ]);
    expect(protectedStacks({ ...image, ephemeral: true })).toEqual([]);
  });
});
