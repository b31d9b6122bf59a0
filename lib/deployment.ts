import { readFileSync } from 'node:fs';
import path from 'node:path';
import { Annotations, CfnResource, type Stack, Stage, type StageProps, TagManager, Tags } from 'aws-cdk-lib';
import type * as ec2 from 'aws-cdk-lib/aws-ec2';
import type { Construct } from 'constructs';
import { AlarmsStack } from './alarms-stack.ts';
import { type Config, ConfigError, parseConfig, type Settings } from './config.ts';
import { type BuiltCell, ControlPlaneStack } from './control-plane-stack.ts';
import { CopyStack } from './copy-stack.ts';
import { deprecationWarnings, resolveEtcdVersions } from './etcd-versions.ts';
import { FleetStack } from './fleet-stack.ts';
import { FunctionsStack } from './functions-stack.ts';
import { GuardStack } from './guard-stack.ts';
import { NetworkStack } from './network-stack.ts';
import { configInVpc } from './stage-vpc.ts';
import { StateStack } from './state-stack.ts';
import { verifyPatches } from './verify-patches.ts';

export interface Deployment {
  readonly guard: GuardStack;
  readonly state: StateStack;
  readonly cells: readonly (BuiltCell & { readonly alarms: AlarmsStack })[];
  readonly controlPlane: ControlPlaneStack;
  /** The second site, if the setting `backupCopy` names one. */
  readonly copy?: CopyStack;
}

/**
 * All stacks of one deployment, in an app or in a stage of it. Stacks build on those before them: guard, state and
 * network, fleet, functions, control plane, alarms (docs/development/decisions/0160).
 */
export function addDeployment(scope: Construct, config: Config): Deployment {
  const etcdVersions = resolveEtcdVersions(config);
  const warnings = [...verifyPatches(config), ...deprecationWarnings(config)];
  const name = (part: string) => `${config.deploymentName}-${part}`;

  const state = new StateStack(scope, name('state'), { config });
  for (const warning of warnings) Annotations.of(state).addWarningV2('etcd-nanny:etcd-version', warning);
  let first: NetworkStack | undefined;
  const built = config.cells.map((cell): BuiltCell => {
    const network = new NetworkStack(scope, name(`${cell.id}-network`), { config, cell, first });
    first ??= network;
    const fleet = new FleetStack(scope, name(`${cell.id}-fleet`), { config, cell, network, state });
    const functions = new FunctionsStack(scope, name(`${cell.id}-functions`), {
      config,
      cellId: cell.id,
      state,
      network,
      fleet,
    });
    return { id: cell.id, network, fleet, functions };
  });
  const controlPlane = new ControlPlaneStack(scope, name('control-plane'), {
    config,
    etcdVersions,
    state,
    cells: built,
  });
  const { route } = controlPlane;
  const cells = built.map((cell) => {
    const props = { config, cellId: cell.id, state, functions: cell.functions, fleet: cell.fleet, route };
    return { ...cell, alarms: new AlarmsStack(scope, name(`${cell.id}-alarms`), props) };
  });

  const { network, fleet } = built[0]!;
  const guard = new GuardStack(scope, name('guard'), {
    config,
    guarded: { state, network, fleet },
    controlPlane,
  });
  const deployAfterGuard = (stack: Stack) =>
    stack.addStackDependency(guard, 'The guard checks the deploy first.');
  for (const stack of [state, ...built.map((cell) => cell.network)]) deployAfterGuard(stack);

  const stacks = [
    guard,
    state,
    ...cells.flatMap(({ network, fleet, functions, alarms }) => [network, fleet, functions, alarms]),
    controlPlane,
  ];
  for (const stack of stacks) tag(stack, config);
  if (config.backupCopy === undefined) return { guard, state, cells, controlPlane };

  const copy = new CopyStack(scope, name('copy'), { config, copy: config.backupCopy });
  tag(copy, config);
  state.addStackDependency(copy, 'S3 accepts a replication rule only if its destination exists.');
  // A copy in another account is deployed on its own, with other credentials.
  if (config.backupCopy.account === undefined) deployAfterGuard(copy);
  return { guard, state, cells, controlPlane, copy };
}

/** The tags change only with a release. A time or a commit in a tag would make every `cdk diff` long. */
function tag(stack: Stack, config: Config): void {
  const tags = Tags.of(stack);
  tags.add('etcd-nanny:project', 'etcd-nanny');
  tags.add('etcd-nanny:deployment', config.deploymentName);
  tags.add('etcd-nanny:stack', stack.node.id);
  // "Updates are not supported" for the tags of a namespace (CloudFormation template reference,
  // AWS::ServiceDiscovery::PrivateDnsNamespace). Removing a tag is an update too, so it keeps its first value.
  const namespace = ['AWS::ServiceDiscovery::PrivateDnsNamespace'];
  tags.add('etcd-nanny:version', projectVersion(), { excludeResourceTypes: namespace });
  tags.add('etcd-nanny:version', '0.1.0', { includeResourceTypes: namespace });
  for (const [key, value] of Object.entries(config.namespaceTags ?? {})) {
    tags.add(key, value, { includeResourceTypes: namespace });
    stack.addStackTag(key, value);
  }
  if (config.tags === undefined) return;
  const own = Object.entries(config.tags);
  for (const [key, value] of own)
    tags.add(key, value, { excludeResourceTypes: [...namespace, 'aws:cdk:stack'] });
  // Providers of custom resources are made of untyped resources, which `Tags` skips.
  for (const resource of stack.node.findAll().filter(CfnResource.isCfnResource)) {
    const isUntyped = TagManager.of(resource) === undefined;
    if (
      isUntyped &&
      ['AWS::IAM::Role', 'AWS::Lambda::Function', 'AWS::Logs::LogGroup'].includes(resource.cfnResourceType)
    )
      resource.addPropertyOverride(
        'Tags',
        own.map(([key, value]) => ({ Key: key, Value: value })),
      );
    // The volume of the NAT instance.
    if (resource.cfnResourceType === 'AWS::EC2::Instance')
      resource.addPropertyOverride('PropagateTagsToVolumeOnCreation', true);
  }
}

function projectVersion(): string {
  const text = readFileSync(path.resolve(import.meta.dirname, '../package.json'), 'utf8');
  return (JSON.parse(text) as { version: string }).version;
}

export interface EtcdNannyStageProps extends StageProps {
  /** The same keys as in cdk context (lib/config.ts). @throws ConfigError */
  readonly settings?: Settings;
  /**
   * An existing VPC that all cells run in, instead of the settings `vpcId`, `subnetIds` and `zones`. CDK references
   * cannot cross stages, so pass an imported VPC, or a function that creates the VPC in a stack of this stage.
   * @default each cell creates a VPC
   */
  readonly vpc?: ec2.IVpc | ((stage: Stage) => ec2.IVpc);
  /**
   * Three private subnets of `vpc` in different Availability Zones.
   * @default one private subnet in each zone
   */
  readonly vpcSubnets?: ec2.SubnetSelection;
}

/** A whole deployment as one stage, for pipelines and for apps that deploy it more than once. */
export class EtcdNannyStage extends Stage {
  readonly deployment: Deployment;

  constructor(
    scope: Construct,
    id: string,
    { settings = {}, vpc, vpcSubnets, ...props }: EtcdNannyStageProps = {},
  ) {
    super(scope, id, props);
    if (vpcSubnets && !vpc) throw new ConfigError(['vpcSubnets: requires the property vpc']);
    const config = vpc
      ? configInVpc(this, settings, typeof vpc === 'function' ? vpc(this) : vpc, vpcSubnets)
      : parseConfig({ ...settings });
    this.deployment = addDeployment(this, config);
  }
}
