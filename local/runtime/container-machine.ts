import type { Machine } from '../../node-image/binaries/machine.ts';
import type { ContainerEngine } from '../services/ecs/containers/engine.ts';
import { type DockerEngineOptions, dockerEngine } from '../services/ecs/docker/docker-engine.ts';
import { createEngine, type Engine } from '../services/ecs/docker/engine.ts';
import { runcEngine } from '../services/ecs/runc/runc-engine.ts';
import { readUnpackedImage } from '../services/ecs/runc/unpacked-image.ts';
import { nodeImageUri } from './node-image.ts';
import type { RuntimeName } from './runtimes.ts';
import { LocalCloudError } from './state.ts';

/** Set by `npm run image`: the versions of etcd in it. */
export const versionsLabel = 'etcd-nanny.etcd-versions';

/** A machine that has a container engine and the image of the members. */
export interface ContainerMachine {
  /** The etcd versions in the image. */
  readonly versions: readonly string[];
  engineFor(cloud: { stateDir: string; vpcCidr: string; log: DockerEngineOptions['log'] }): ContainerEngine;
}

/** @throws LocalCloudError unless containers can be reached at their own addresses here */
export function requireLinuxRoot(
  runtime: RuntimeName,
  uid: number | undefined = process.getuid?.(),
  platform: string = process.platform,
): void {
  if (platform !== 'linux')
    throw new LocalCloudError(
      `The runtime "${runtime}" needs Linux: elsewhere containers live in a virtual machine, and nothing here reaches their addresses. Run the local cloud in a Linux virtual machine.`,
    );
  if (uid !== 0)
    throw new LocalCloudError(
      `The runtime "${runtime}" needs root, to set up the networks of the zones and the owners of volumes. Run it with sudo, or use the runtime "process".`,
    );
}

/** @throws LocalCloudError with what is missing and what to do */
export async function findDockerMachine(engine: Engine = createEngine()): Promise<ContainerMachine> {
  try {
    await engine.version();
  } catch (error) {
    throw new LocalCloudError(
      `No Docker engine answers at /var/run/docker.sock (${(error as Error).message}). On Debian: apt-get install docker.io, then start dockerd.`,
    );
  }
  const image = await engine.image(nodeImageUri);
  if (image === undefined)
    throw new LocalCloudError(
      `The Docker engine has no image ${nodeImageUri}. Build it: npm run image (docs/development/image.md).`,
    );
  return {
    versions: versionsIn(image.labels, 'npm run image'),
    engineFor: ({ stateDir, vpcCidr, log }) => dockerEngine({ engine, owner: stateDir, vpcCidr, log }),
  };
}

/** @throws LocalCloudError with what is missing and what to do */
export async function findRuncMachine(
  imageDir: string,
  machine: Pick<Machine, 'which'>,
): Promise<ContainerMachine> {
  async function find(program: string, debianPackage: string): Promise<string> {
    const found = await machine.which(program);
    if (found !== undefined) return found;
    throw new LocalCloudError(
      `The runtime "runc" needs ${program} on PATH. On Debian: apt-get install ${debianPackage}.`,
    );
  }
  const programs = {
    runc: await find('runc', 'runc'),
    ip: await find('ip', 'iproute2'),
    init: await find('tini-static', 'tini'),
  };
  const build = 'npm run image -- --builder buildah';
  const image = readUnpackedImage(imageDir);
  if (image === undefined)
    throw new LocalCloudError(
      `There is no image in ${imageDir}. Build it: ${build} (docs/development/image.md).`,
    );
  return {
    versions: versionsIn(image.Labels, build),
    engineFor: ({ stateDir, vpcCidr }) =>
      runcEngine({ programs, images: { [nodeImageUri]: image }, stateDir, vpcCidr }),
  };
}

function versionsIn(labels: Readonly<Record<string, string>>, build: string): string[] {
  const versions = (labels[versionsLabel] ?? '').split(' ').filter(Boolean);
  if (versions.length > 0) return versions;
  throw new LocalCloudError(
    `The image ${nodeImageUri} does not say which etcd it has. Build it again: ${build}.`,
  );
}
