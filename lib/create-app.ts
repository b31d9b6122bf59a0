import { readFileSync } from 'node:fs';
import path from 'node:path';
import { Annotations, App, type AppProps } from 'aws-cdk-lib';
import { isInRegion } from '../lambdas/features/5-oversight/monitoring/topics.ts';
import { type Config, parseConfig } from './config.ts';
import type { BuiltCell } from './control-plane-stack.ts';
import { addDeployment } from './deployment.ts';
import { proxyImage, unreachableImage } from './unreachable-image.ts';

export interface AppOptions {
  /** Takes precedence over the context of cdk.json and CDK_CONTEXT_JSON. */
  readonly context?: Readonly<Record<string, unknown>>;
  readonly outdir?: string;
  /** Whether to write tree.json, which only tools that display the constructs read. @default true */
  readonly treeMetadata?: boolean;
  /** Whether the CDK checks the templates against CloudFormation's rules, which takes longer than all else. @default true */
  readonly validation?: boolean;
  /** The Region that the CDK CLI will deploy to. */
  readonly region?: string | undefined;
  /** Called when the deploy builds the members' image and no setting says how its layers are compressed. */
  readonly imageCompression?: () => Config['imageCompression'];
}

/**
 * The whole app, with its settings from the CDK context.
 * An app of your own takes `EtcdNannyStage` or `addDeployment` (lib/deployment.ts).
 * @throws ConfigError
 */
export function createApp(options: AppOptions = {}): App {
  // The CDK CLI passes the context of cdk.json itself. Without the CLI this keeps the feature flags.
  const props: AppProps = {
    context: projectContext(),
    treeMetadata: options.treeMetadata ?? true,
    builtinCloudFormationValidation: options.validation ?? true,
    ...(options.context ? { postCliContext: { ...options.context } } : {}),
    ...(options.outdir ? { outdir: options.outdir } : {}),
  };
  const app = new App(props);
  const given = app.node.getAllContext();
  const open = given.nodeImageUri === undefined && given.imageCompression === undefined;
  const imageCompression = open ? options.imageCompression?.() : undefined;
  const config = parseConfig({ ...given, ...(imageCompression && { imageCompression }) });
  const { cells } = addDeployment(app, config);
  if (options.region !== undefined) warn(cells, config, options.region);
  return app;
}

/**
 * `Fn::GetAZs` lists zones by the account's own letters, and if some have a default subnet, only those (CloudFormation
 * template reference). So the synth cannot know which zones they are.
 */
const unnamedZones =
  'The zones are not named, and CloudFormation may choose use1-az3, which lacks services that members need. Before the first deploy, and only then, ' +
  'add -c zones=use1-az1,use1-az2,use1-az4. An existing deployment keeps its zones: do not add this to it.';

/** Warns of problems that depend on the Region of the deploy. */
function warn(cells: readonly BuiltCell[], config: Config, region: string): void {
  const { zones, nodeImageUri, egress } = config;
  for (const { name, alertTopicArn } of config.teams) {
    if (alertTopicArn === undefined || isInRegion(alertTopicArn, region)) continue;
    const message = `The alertTopicArn of team ${name} gets no alerts, because it is not in ${region}.`;
    Annotations.of(cells[0]!.fleet).addWarningV2(`etcd-nanny:team-topic:${name}`, message);
  }
  const problem = unreachableImage(nodeImageUri, egress, region);
  const ofProxies = unreachableImage(config.cellEndpoint?.imageUri, egress, region, proxyImage);
  for (const { network, fleet } of cells) {
    if (region === 'us-east-1' && zones === undefined)
      Annotations.of(network).addWarningV2('etcd-nanny:zones', unnamedZones);
    if (problem !== undefined) Annotations.of(fleet).addWarningV2('etcd-nanny:image', problem);
    if (ofProxies !== undefined) Annotations.of(fleet).addWarningV2('etcd-nanny:proxy-image', ofProxies);
  }
}

function projectContext(): Record<string, unknown> {
  const text = readFileSync(path.resolve(import.meta.dirname, '../cdk.json'), 'utf8');
  return (JSON.parse(text) as { context: Record<string, unknown> }).context;
}
