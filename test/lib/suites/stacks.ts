import { isDeepStrictEqual } from 'node:util';
import { type App, CfnResource, Stack } from 'aws-cdk-lib';
import { Bucket } from 'aws-cdk-lib/aws-s3';
import { beforeAll, describe, expect, it } from 'vitest';
import { lookupsIn } from '../lookups.ts';
import {
  type Json,
  lastingContext,
  localContext,
  type Synthesized,
  synthesize,
  synthesizeAnew,
  synthesizeUnchecked,
} from '../synth.ts';

let app: Synthesized;
beforeAll(async () => {
  app = await synthesize(localContext);
});

describe('the synthesized app', () => {
  it('passes cdk-nag and the rules of CloudFormation without a warning', () => {
    const found = app.report.pluginReports.flatMap((plugin: Json) => plugin.violations);
    expect(found).toEqual([]);
  });

  it('would not pass with a bucket that takes plain HTTP', async () => {
    const openBucket = (app: App) => new Bucket(new Stack(app, 'extra'), 'Open', { enforceSSL: false });
    await expect(synthesizeAnew(localContext, { change: openBucket, rules: false })).rejects.toThrow(
      /AwsSolutions-S10/,
    );
  });

  it('would not pass with a property that CloudFormation does not know', async () => {
    const misspelt = (app: App) =>
      new CfnResource(new Stack(app, 'extra'), 'Queue', {
        type: 'AWS::SQS::Queue',
        properties: { Fifo: true },
      });
    await expect(synthesizeAnew(localContext, { change: misspelt })).rejects.toThrow(/Fifo/);
  });

  it('has a guard, one stack for state, four per cell and one control plane', () => {
    expect(Object.keys(app.templates).sort()).toEqual([
      'etcd-nanny-c1-alarms',
      'etcd-nanny-c1-fleet',
      'etcd-nanny-c1-functions',
      'etcd-nanny-c1-network',
      'etcd-nanny-control-plane',
      'etcd-nanny-guard',
      'etcd-nanny-state',
    ]);
  });

  it('is the same in every synth', async () => {
    const again = await synthesizeUnchecked(localContext);
    expect(again.written).toEqual(app.written);
  });

  it('grows by cells without touching the first one', async () => {
    const two = await synthesizeUnchecked({ ...localContext, cells: 2 });
    expect(Object.keys(two.templates)).toContain('etcd-nanny-c2-fleet');
    for (const name of Object.keys(app.templates).filter((each) => each.includes('-c1-')))
      expect(two.written[name]).toEqual(app.written[name]);
  });

  it('brings a new image of members to every function that starts them or knows of them', async () => {
    const other = await synthesizeUnchecked({ ...localContext, nodeImageUri: 'etcd-nanny/node-image:next' });
    const [before, after] = [app, other].map(({ written }) => written['etcd-nanny-c1-functions'].Resources);
    const changed = Object.keys(after).filter((id) => !isDeepStrictEqual(after[id], before[id]));
    // The CDK CLI skips a stack whose template is the same, and CloudFormation then looks nothing up again.
    expect(changed).toEqual([expect.stringMatching(/^CellC1TaskDefinitions/)]);
    const { [changed[0] as string]: inputs, ...others } = after;
    expect(lookupsIn(inputs).filter((lookup) => lookup.includes('TaskDefinition'))).toHaveLength(2);
    expect(lookupsIn(others).filter((lookup) => lookup.includes('TaskDefinition'))).toEqual([]);
    const users = Object.values<Json>(others).filter(({ Properties }) =>
      JSON.stringify(Properties.Environment ?? {}).includes(`"${changed[0]}"`),
    );
    expect(users.length).toBeGreaterThanOrEqual(10);
  });

  it('can be deployed twice in an account under another name', async () => {
    const other = await synthesize(lastingContext);
    expect(Object.keys(other.templates).every((name) => name.startsWith('prod-'))).toBe(true);
  });
});
