import type { Stack } from 'aws-cdk-lib';
import { describe, expect, it } from 'vitest';
import {
  guardSettings,
  type Stacks,
  settingsGuardType,
} from '../../../lambdas/functions/guard/permanent-settings.ts';
import type { CustomResourceEvent } from '../../../lambdas/model/custom-resource.ts';
import { buildApp } from '../../../lib/build-app.ts';
import { fixture } from '../../released/fixture.ts';
import type { ReleasedTemplates } from '../../released/templates.ts';
import {
  existingVpcContext,
  fullContext,
  lastingContext,
  otherContext,
  type Synthesized,
  synthesize,
  synthesizeUnchecked,
  templatesOnly,
  trialContext,
} from '../synth.ts';

const stacksOf = ({ written }: Synthesized): Stacks => ({ template: async (name) => written[name] });
const eventOf = (app: Synthesized, more: object = {}) =>
  ({
    RequestType: 'Create',
    ResourceProperties: app.of(settingsGuardType)[0]!.Properties,
    ...more,
  }) as CustomResourceEvent;

describe('the guard of the permanent settings', () => {
  const deploy = async (from: Record<string, unknown>, to: Record<string, unknown>) =>
    guardSettings(eventOf(await synthesize(to)), stacksOf(await synthesize(from)));

  it.each([
    [lastingContext, fullContext],
    [existingVpcContext, existingVpcContext],
    [trialContext, trialContext],
  ])('accepts a deploy that keeps them (%#)', async (from, to) => {
    expect(await deploy(from, to)).toMatchObject({ status: 'SUCCESS' });
  });

  it.each([
    [lastingContext, otherContext, 'backupObjectLockDays (deployed: not set; requested: any number of days)'],
    [otherContext, lastingContext, 'backupObjectLockDays (deployed: any number of days; requested: not set)'],
    [lastingContext, existingVpcContext, 'vpcId (deployed: not set; requested: vpc-0123456789abcdef0)'],
    [existingVpcContext, lastingContext, 'vpcId (deployed: vpc-0123456789abcdef0; requested: not set)'],
  ])('refuses a change, and names the setting and the way out (%#)', async (from, to, change) => {
    const { status, reason } = await deploy(from, to);
    expect([status, reason]).toEqual(['FAILED', expect.stringContaining(`changed: ${change}. Deploy again`)]);
  });

  it('refuses other subnets', async () => {
    const subnetIds = [...existingVpcContext.subnetIds.slice(1), 'subnet-0123456789abcdef4'];
    const event = eventOf(await synthesizeUnchecked({ ...existingVpcContext, subnetIds }));
    const { reason } = await guardSettings(event, stacksOf(await synthesize(existingVpcContext)));
    expect(reason).toContain(`changed: subnetIds (deployed: ${existingVpcContext.subnetIds.join()};`);
  });

  it('refuses another block, order of zones and tags of the namespace, unless the stacks do not exist', async () => {
    const moved = await synthesizeUnchecked({
      ...lastingContext,
      zones: 'eu-west-1b,eu-west-1c,eu-west-1a',
      vpcCidr: '10.50.0.0/16',
      namespaceTags: 'CostCenter=4711',
    });
    const event = eventOf(moved);
    const { reason } = await guardSettings(event, stacksOf(await synthesize(lastingContext)));
    expect(reason).toMatch(/vpcCidr \(deployed: 10.42.0.0\/16;.*zones \(.*namespaceTags \(.*CostCenter=4711/);
    for (const stacks of [stacksOf(moved), { template: async () => undefined }])
      expect(await guardSettings(event, stacks)).toMatchObject({ status: 'SUCCESS' });
  });

  it('reads the templates of release 0.8', async () => {
    const { deployments }: ReleasedTemplates = fixture('templates-0.8');
    const { context, stacks } = deployments.find(({ context }) => context.vpcId === undefined)!;
    const released: Stacks = {
      async template(name) {
        const resources = Object.entries(stacks[name]!.resources);
        const entries = resources.map(([id, [Type, Properties]]) => [id, { Type, Properties }]);
        return { Resources: Object.fromEntries(entries) };
      },
    };
    const answerTo = async (to: object) => guardSettings(eventOf(await synthesize({ ...to })), released);
    expect(await answerTo(context)).toMatchObject({ status: 'SUCCESS' });
    expect((await answerTo(existingVpcContext)).reason).toContain('vpcId (deployed: not set');
  });

  it('refuses a deploy if it cannot read the stacks, but never its rollback', async () => {
    const [before, after] = [await synthesize(lastingContext), await synthesize(otherContext)];
    const { physicalId } = await guardSettings(eventOf(before), stacksOf(before));
    const update = { RequestType: 'Update', PhysicalResourceId: physicalId };
    const down: Stacks = { template: () => Promise.reject(new Error('throttled')) };
    expect(await guardSettings(eventOf(after, update), down)).toMatchObject({ status: 'FAILED', physicalId });
    expect(await guardSettings(eventOf(before, update), down)).toEqual({ status: 'SUCCESS', physicalId });
  });

  it('is deployed before the stacks on which all others build', () => {
    const app = buildApp({ context: { ...fullContext, backupCopy: 'us-west-2', ...templatesOnly } });
    for (const name of ['state', 'copy', 'c1-network', 'c3-network']) {
      const { dependencies } = app.node.findChild(`prod-${name}`) as Stack;
      expect(dependencies.map(({ stackName }) => stackName)).toContain('prod-guard');
    }
  });
});
