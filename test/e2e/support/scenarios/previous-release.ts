import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { defaultVersion, imageVersions } from '../../../../contracts/etcd/versions.ts';
import { synthesize } from '../../../../local/runtime/build.ts';
import { nodeImageUri } from '../../../../local/runtime/node-image.ts';
import type { CdkContext } from '../../../../local/runtime/run-synth.ts';
import { systemMachine } from '../../../../node-image/binaries/machine.ts';
import { resolveEtcd } from '../../../../node-image/binaries/resolve.ts';
import { repoDir, runCli, type TestCloud, testCloud } from '../cloud/cloud.ts';

/** Release 0.8, over which the present code can be deployed. */
export const previousCommit = 'd78090a1';

/** Unpacks a commit from the repository's history, with the present dependencies. The caller deletes the folder. */
export function checkOut(commit: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'nanny-release-'));
  const input = execFileSync('git', ['archive', commit], { cwd: repoDir, maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input });
  symlinkSync(realpathSync(join(repoDir, 'node_modules')), join(folder, 'node_modules'));
  return folder;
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
  /** The same for release 0.8. */
  synthesizedAsPrevious(name: string): Promise<string>;
  /** The physical IDs of the resources that hold data, or that members and clients reach by their address. */
  lasting(): string[];
  dispose(): Promise<void>;
}

const lastingTypes = [
  'DynamoDB::Table S3::Bucket KMS::Key Logs::LogGroup SNS::Topic EC2::VPC EC2::Subnet ECS::Cluster',
  'ServiceDiscovery::PrivateDnsNamespace ApiGateway::RestApi ApiGateway::Stage ApiGatewayV2::Api',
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
 * `context.etcdVersions`, or only the default one. The present code has those of the default image.
 */
export async function startRelease(commit: string, context: CdkContext): Promise<ReleasedDeployment> {
  const checkouts = new Map([...new Set([commit, previousCommit])].map((each) => [each, checkOut(each)]));
  const checkout = checkouts.get(commit)!;
  const { etcdVersions = [defaultVersion] } = context;
  const releasedEtcd = await etcdFolder(join(checkout, 'released-etcd'), etcdVersions);
  const imageOf = (release: string) => `etcd-nanny/node-image:${release}`;
  const otherImages = {};
  for (const [release, folder] of checkouts)
    otherImages[imageOf(release)] = [
      '/usr/bin/env',
      `NANNY_ETCD_DIR=${releasedEtcd}`,
      ...(await buildNanny(folder)),
    ];
  const cloud = await testCloud({
    etcdDir: await etcdFolder(join(checkout, 'present-etcd'), imageVersions),
    repoDir: checkout,
    stateDir: join(checkout, 'state'),
    context: { ...context, etcdVersions, nodeImageUri: imageOf(commit) },
    otherImages,
  });
  const ofType = (type: string) => cloud.cloud.registry.resourcesOfType(`AWS::${type}`);
  const vpcCidr = ofType('EC2::VPC')[0]!.properties.CidrBlock;
  const settings = { ...context, nodeImageUri, ephemeral: true, etcdVersions: imageVersions, vpcCidr };
  const synthesizeIn = async (folder: string, name: string, more?: CdkContext) => {
    const where = { repoDir: folder, stateDir: join(checkout, name), environment: process.env };
    return (await synthesize({ ...where, context: { ...settings, ...more } })).directory;
  };
  return {
    cloud,
    cli: (...args) => runCli(args, cloud.stateDir, {}, checkout),
    synthesized: (name, more) => synthesizeIn(repoDir, name, more),
    synthesizedAsPrevious: (name) =>
      synthesizeIn(checkouts.get(previousCommit)!, name, {
        etcdVersions,
        nodeImageUri: imageOf(previousCommit),
      }),
    lasting: () => lastingTypes.flatMap((type) => ofType(type).map(({ ref }) => `${type} ${ref}`)),
    async dispose() {
      await cloud.dispose();
      for (const folder of checkouts.values()) rmSync(folder, { recursive: true, force: true });
    },
  };
}
