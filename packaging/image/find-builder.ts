import type { Machine } from '../../node-image/binaries/machine.ts';
import { findBuildah } from './buildah.ts';
import type { Builder } from './builder.ts';
import { dockerBuilder } from './docker.ts';
import { findDocker } from './docker-cli.ts';

/** @throws Error that says what is missing */
export async function findBuilder(name: string, machine: Machine, repoDir: string): Promise<Builder> {
  if (name === 'docker') return dockerBuilder(await findDocker(machine), machine);
  if (name === 'buildah') return findBuildah(machine, repoDir);
  throw new Error(`--builder must be docker or buildah, not "${name}".`);
}
