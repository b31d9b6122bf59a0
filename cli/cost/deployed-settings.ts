import { CloudFormationClient, GetTemplateCommand } from '@aws-sdk/client-cloudformation';
import { parseTemplate } from '../../contracts/api/stack-template.ts';
import { sizeClasses, sizesInOrder } from '../../contracts/spec/sizes.ts';
import { interfaceServices } from '../../lib/aws-services.ts';
import { trialOutput, trialTenant } from '../../lib/trial.ts';
import { ask } from '../check/aws/ask.ts';
import { readStacks } from '../check/aws/stacks.ts';
import { CannotCheck } from '../check/cannot-check.ts';
import { findDeployment } from '../check/deployed/deployment.ts';
import { isLoopback, type Target } from '../deployment/target.ts';
import { type AwsAccess, clientOf } from '../system/aws-access.ts';
import { type CostInput, defaultCopyDays } from './estimate.ts';

interface Resource {
  readonly Type: string;
  readonly Properties?: Readonly<Record<string, unknown>>;
}

/**
 * Derives the settings from the deployed stacks, because the API does not know them.
 * @throws CannotCheck
 */
export async function readDeployedSettings(target: Target): Promise<Partial<CostInput>> {
  if (target.awsEndpoint === undefined && isLoopback(new URL(target.url).hostname))
    throw new CannotCheck(
      `the URL ${target.url} is no address on AWS`,
      'Use the output ApiUrl of the control-plane stack.',
    );
  const access = { region: target.region, endpoint: target.awsEndpoint, credentials: target.credentials };
  const parts = { stacks: () => readStacks(access) };
  const { deploymentName, controlPlane, stacks } = await findDeployment({ parts, url: target.url });
  const networks = stacks.filter(({ name }) => name.endsWith('-network'));
  // All cells have the same network, and the first also has the endpoints that they share.
  const first = networks.find(({ name }) => name.endsWith('-c1-network'));
  if (first === undefined) throw new CannotCheck('the first cell has no network stack', 'Deploy it.');
  const withEndpoint = stacks.find(({ outputs }) => 'EndpointServiceName' in outputs);
  return {
    ...(trialOutput in controlPlane.outputs && trialTenant),
    cells: networks.length,
    ...networkIn(await readResources(access, first.name)),
    ...(withEndpoint && endpointIn(await readResources(access, withEndpoint.name))),
    ...lockIn(await readResources(access, `${deploymentName}-state`)),
    ...(stacks.some(({ outputs }) => 'CopyRegion' in outputs) && { copyDays: defaultCopyDays }),
  };
}

const readResources = (access: AwsAccess, StackName: string): Promise<Resource[]> =>
  ask('cloudformation:GetTemplate', async () => {
    const client = new CloudFormationClient(clientOf(access));
    const { TemplateBody = '' } = await client.send(new GetTemplateCommand({ StackName }));
    return Object.values((parseTemplate(TemplateBody) as { Resources: Record<string, Resource> }).Resources);
  });

/** The default retention of the backup bucket (lib/constructs/backup-bucket.ts). */
function lockIn(resources: readonly Resource[]): Partial<CostInput> {
  const [lockDays] = resources.flatMap(({ Properties }) => {
    const lock = Properties?.ObjectLockConfiguration as
      | { Rule?: { DefaultRetention?: { Days?: number } } }
      | undefined;
    return lock?.Rule?.DefaultRetention?.Days ?? [];
  });
  return lockDays === undefined ? {} : { lockDays };
}

/** The size of the proxies in a fleet stack (lib/cell-endpoint/proxies.ts). */
export function endpointIn(resources: readonly Resource[]): Partial<CostInput> {
  const { Cpu, Memory } =
    resources.find(({ Properties }) =>
      JSON.stringify(Properties?.ContainerDefinitions)?.includes('PROXY_CONFIG'),
    )?.Properties ?? {};
  const endpointSize = sizesInOrder.find(
    (size) => sizeClasses[size].cpu === Number(Cpu) && sizeClasses[size].memory === Number(Memory),
  );
  return endpointSize === undefined ? {} : { endpointSize };
}

/** The settings that give a network stack these resources (lib/network-stack.ts). */
export function networkIn(resources: readonly Resource[]): Partial<CostInput> {
  const all = (type: string) => resources.filter(({ Type }) => Type === `AWS::EC2::${type}`);
  if (all('VPC').length === 0) {
    // A name is a string, or is joined from parts.
    const names = JSON.stringify(all('VPCEndpoint').map(({ Properties }) => Properties?.ServiceName));
    return {
      egress: 'existing',
      vpcEndpoints: interfaceServices.filter((service) => names.includes(`.${service}"`)),
    };
  }
  const [instance] = all('Instance');
  if (instance !== undefined) {
    const isNano = instance.Properties?.InstanceType === 't4g.nano';
    return { egress: 'nat-instance', natInstanceType: isNano ? 't4g.nano' : 't4g.micro' };
  }
  const gateways = all('NatGateway').length;
  return { egress: gateways === 0 ? 'endpoints' : gateways === 1 ? 'single-nat' : 'nat' };
}
