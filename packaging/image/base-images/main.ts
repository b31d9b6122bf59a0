/**
 * `npm run base-images`: makes stand-ins for the base images of node-image/Dockerfile, for machines that reach no image
 * registry. They have the same names as the real images and a label that says what they are, and never replace a real
 * one. It needs root, mmdebstrap, go and npm. docs/development/image.md says how they differ from the real images.
 *
 *   --builder NAME      docker (default) or buildah
 *   --debian DIR        a Debian system for this machine's architecture, such as one from debootstrap
 */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Machine, systemMachine } from '../../../node-image/binaries/machine.ts';
import { type Architecture, architectureOf, type Builder, must } from '../builder.ts';
import { findBuilder } from '../find-builder.ts';
import { contentOf } from './content.ts';
import { unpackDebian } from './debian.ts';
import { baseImages, decide, recipeOf, standInLabel } from './recipes.ts';

/** Raise this when the content of a stand-in changes: existing stand-ins are then rebuilt. */
const format = 4;
const repoDir = join(import.meta.dirname, '../../..');

async function makeStandIns(builder: Builder, machine: Machine, scratch: string, given: string | undefined) {
  const systems = new Map<string, string>();
  async function debian(suite: string, architecture: Architecture): Promise<string> {
    if (given !== undefined && architecture === architectureOf(machine)) return checked(given, suite);
    const name = `${suite}-${architecture}`;
    if (!systems.has(name)) {
      console.log(`Unpacking Debian ${suite} for ${architecture}`);
      await unpackDebian(suite, architecture, join(scratch, name), machine);
      systems.set(name, join(scratch, name));
    }
    return systems.get(name)!;
  }

  const dockerfile = await readFile(join(repoDir, 'node-image/Dockerfile'), 'utf8');
  for (const recipe of baseImages(dockerfile).map(recipeOf)) {
    const { text, portable, environment, fill } = await contentOf(recipe, machine);
    const madeOf = `${format} debian-${recipe.suite} ${text}`;
    const decision = decide(await builder.labelsOf(recipe.image), madeOf);
    if (decision === 'real') console.log(`${recipe.image}: the real image exists and is kept.`);
    if (decision === 'current') console.log(`${recipe.image}: the stand-in is up to date (${text}).`);
    if (decision !== 'make') continue;
    const roots = new Map<Architecture, string>();
    for (const architecture of portable ? builder.stores : [architectureOf(machine)]) {
      const root = join(scratch, `${recipe.kind}-${architecture}`);
      await must(machine, 'cp', ['-a', await debian(recipe.suite, architecture), root]);
      await fill(root, architecture);
      roots.set(architecture, root);
    }
    await builder.load({ name: recipe.image, roots, labels: { [standInLabel]: madeOf }, environment });
    console.log(`${recipe.image}: built as a stand-in (${text}).`);
  }
}

async function checked(system: string, suite: string): Promise<string> {
  const release = await readFile(join(system, 'etc/os-release'), 'utf8');
  if (!release.includes(`VERSION_CODENAME=${suite}`)) throw new Error(`${system} is not Debian ${suite}.`);
  return system;
}

const scratch = await mkdtemp(join(tmpdir(), 'nanny-base-images-'));
try {
  const { values } = parseArgs({
    options: { builder: { type: 'string', default: 'docker' }, debian: { type: 'string' } },
  });
  const machine = systemMachine(process.env);
  await makeStandIns(await findBuilder(values.builder, machine, repoDir), machine, scratch, values.debian);
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
} finally {
  await rm(scratch, { recursive: true, force: true });
}
