import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { imageVersions } from '../../../../contracts/etcd/versions.ts';
import { synthesize } from '../../../../local/runtime/build.ts';
import { nodeImageUri } from '../../../../local/runtime/node-image.ts';
import type { CdkContext } from '../../../../local/runtime/run-synth.ts';
import { systemMachine } from '../../../../node-image/binaries/machine.ts';
import { resolveEtcd } from '../../../../node-image/binaries/resolve.ts';
import { repoDir, runCli, type TestCloud, testCloud } from '../cloud/cloud.ts';

/** Unpacks a commit from the repository's history, with the present dependencies. The caller deletes the folder. */
export function checkOut(commit: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'nanny-release-'));
  const input = execFileSync('git', ['archive', commit], { cwd: repoDir, maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input });
  symlinkSync(realpathSync(join(repoDir, 'node_modules')), join(folder, 'node_modules'));
  if (sendPropagateTags.includes(commit))
    omitPropagateTags(join(folder, 'lambdas/adapters/ecs-task-runtime.ts'));
  return folder;
}

/** These releases send a value that ECS and the local cloud refuse. Unchanged, they cannot start a task. */
const sendPropagateTags = ['490bc3b1', '9d75fae9'];

function omitPropagateTags(file: string): void {
  const source = readFileSync(file, 'utf8');
  const line = "    propagateTags: 'NONE',\n";
  if (!source.includes(line)) throw new Error(`${file} does not send propagateTags. Remove this patch.`);
  writeFileSync(file, source.replace(line, ''));
}

/** Builds the nanny of that checkout. @returns the command of its container */
async function buildNanny(checkout: string): Promise<[string, ...string[]]> {
  const url = pathToFileURL(join(checkout, 'node-image/bundle.ts')).href;
  const { bundleNanny, nannyNodeFlags } = await import(/* @vite-ignore */ url);
  const file = join(checkout, 'nanny.mjs');
  await bundleNanny(file);
  return [process.execPath, ...nannyNodeFlags, file];
}

export interface ReleasedDeployment {
  readonly cloud: TestCloud;
  /** Runs the release's own CLI against the cloud. */
  readonly cli: TestCloud['cli'];
  /** Synthesizes the present code with the deployment's settings. @returns the folder of the assembly */
  synthesized(name: string, more?: CdkContext): Promise<string>;
  /** The physical IDs of the resources that hold data, or that members and clients reach by their address. */
  lasting(): string[];
  dispose(): Promise<void>;
}

const lastingTypes = [
  'DynamoDB::Table S3::Bucket KMS::Key Logs::LogGroup SNS::Topic EC2::VPC EC2::Subnet ECS::Cluster',
  'ServiceDiscovery::PrivateDnsNamespace ApiGateway::RestApi ApiGateway::Stage ApiGatewayV2::Api CloudWatch::Alarm',
].flatMap((line) => line.split(' '));

/** A folder like /opt/etcd of an image that has only these versions. */
async function etcdFolder(folder: string, versions: readonly string[]): Promise<string> {
  mkdirSync(folder);
  for (const version of versions) {
    const { dir } = await resolveEtcd(version, { machine: systemMachine(process.env) });
    symlinkSync(dir, join(folder, version));
  }
  return folder;
}

/**
 * Starts a local cloud with the templates, functions and nannies of an earlier commit. Its image has the versions of
 * `context.etcdVersions`, or only its default. The present code has those of the default image.
 */
export async function startRelease(commit: string, context: CdkContext): Promise<ReleasedDeployment> {
  const checkout = checkOut(commit);
  const image = 'etcd-nanny/node-image:previous';
  const { etcdVersions = ['3.6.16'] } = context;
  const releasedEtcd = await etcdFolder(join(checkout, 'released-etcd'), etcdVersions);
  const cloud = await testCloud({
    etcdDir: await etcdFolder(join(checkout, 'present-etcd'), imageVersions),
    repoDir: checkout,
    stateDir: join(checkout, 'state'),
    context: { ...context, etcdVersions, nodeImageUri: image },
    otherImages: {
      [image]: ['/usr/bin/env', `NANNY_ETCD_DIR=${releasedEtcd}`, ...(await buildNanny(checkout))],
    },
  });
  const ofType = (type: string) => cloud.cloud.registry.resourcesOfType(`AWS::${type}`);
  const vpcCidr = ofType('EC2::VPC')[0]!.properties.CidrBlock;
  const settings = { ...context, nodeImageUri, ephemeral: true, etcdVersions: imageVersions, vpcCidr };
  return {
    cloud,
    cli: (...args) => runCli(args, cloud.stateDir, {}, checkout),
    async synthesized(name, more) {
      const where = { repoDir, stateDir: join(checkout, name), environment: process.env };
      return (await synthesize({ ...where, context: { ...settings, ...more } })).directory;
    },
    lasting: () => lastingTypes.flatMap((type) => ofType(type).map(({ ref }) => `${type} ${ref}`)),
    async dispose() {
      await cloud.dispose();
      rmSync(checkout, { recursive: true, force: true });
    },
  };
}
