import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { imagesFolder, unpackedImageFolder } from '../../local/services/ecs/runc/unpacked-image.ts';
import type { Machine } from '../../node-image/binaries/machine.ts';
import { hostCaches } from './base-images/host-caches.ts';
import { baseStages, targetStages } from './base-images/recipes.ts';
import {
  type Architecture,
  architectureOf,
  architectures,
  type Builder,
  must,
  runVisibly,
} from './builder.ts';

/**
 * Builds without a daemon, and unpacks the result for runc. It has a store of its own in the checkout, so that
 * stand-ins never take the names of real images in Podman's store.
 * @throws Error that says what is missing
 */
export async function findBuildah(machine: Machine, repoDir: string): Promise<Builder> {
  if ((await machine.which('buildah')) === undefined)
    throw new Error('There is no buildah on PATH. On Debian or Ubuntu, .ci/setup installs it.');
  if (process.getuid?.() !== 0)
    throw new Error(
      "--builder buildah needs root, to keep the owners of the image's files. Run it with sudo.",
    );
  const store = await storeFlags(machine, imagesFolder(repoDir));
  const buildah = async (...args: string[]) => (await must(machine, 'buildah', [...store, ...args])).trim();

  async function withContainer(from: readonly string[], use: (container: string) => Promise<unknown>) {
    const container = await buildah('from', '--pull-never', ...from);
    await use(container).finally(() => buildah('rm', container));
  }

  const own = architectureOf(machine);
  /** `OCIv1` is the image's configuration (OCI Image Format Specification, config.md). */
  const inspect = async (image: string) => JSON.parse(await buildah('inspect', '--type', 'image', image));

  /**
   * buildah 1.28 ignores `FROM --platform` for images in its own store, and takes the platform of the build. So each
   * base image, and each stage that has the platform of the finished image, is replaced by the id of its stand-in.
   */
  async function standInContexts(dockerfile: string, platform: string | undefined): Promise<string[]> {
    const target = architectures.find((name) => `linux/${name}` === (platform ?? `linux/${own}`));
    if (target === undefined)
      throw new Error(`There are stand-ins for linux/amd64 and linux/arm64, not for ${platform}.`);
    const replaced = [
      // buildah compares these names with the FROM lines before it expands their arguments.
      ...new Map(baseStages(dockerfile).map(({ written, image }) => [written, standInName(image, own)])),
      ...targetStages(dockerfile).map(({ stage, image }) => [stage, standInName(image, target)] as const),
    ];
    const flags: string[] = [];
    for (const [name, standIn] of replaced)
      flags.push(`--build-context=${name}=container-image://${(await inspect(standIn)).FromImageID}`);
    return flags;
  }

  async function unpack(image: string, into: string | undefined): Promise<string> {
    const configuration = (await inspect(image)).OCIv1;
    const folder = into ?? unpackedImageFolder(repoDir, configuration.architecture);
    // Under another name first, so that an interrupted copy never looks complete.
    const begun = `${folder}.begun`;
    await rm(begun, { recursive: true, force: true });
    await mkdir(begun);
    await withContainer([image], async (container) =>
      must(machine, 'cp', ['-a', await buildah('mount', container), join(begun, 'rootfs')]),
    );
    await writeFile(join(begun, 'config.json'), JSON.stringify(configuration));
    await rm(folder, { recursive: true, force: true });
    await rename(begun, folder);
    return folder;
  }

  return {
    stores: architectures,
    labelsOf: (image) =>
      inspect(standInName(image, own)).then(
        ({ OCIv1 }) => OCIv1.config.Labels ?? {},
        () => undefined,
      ),
    async load({ name, roots, labels, environment }) {
      const settings = [
        ...Object.entries(labels).map(([key, value]) => `--label=${key}=${value}`),
        ...Object.entries(environment).map(([key, value]) => `--env=${key}=${value}`),
      ];
      for (const [architecture, root] of roots)
        await withContainer(['scratch'], async (container) => {
          await buildah('copy', container, root, '/');
          await buildah('config', `--arch=${architecture}`, ...settings, container);
          await buildah('commit', container, standInName(name, architecture));
        });
    },
    async build(args, { tag, platform, dockerfile, onStandIns, unpack: into }) {
      const volumes = onStandIns ? await hostCaches(machine) : [];
      const flags = [
        // RUN then needs no container runtime, and uses this machine's network.
        '--isolation=chroot',
        // The OCI format has no HEALTHCHECK.
        '--format=docker',
        '--layers',
        ...(onStandIns ? ['--pull-never', ...(await standInContexts(dockerfile, platform))] : []),
        ...volumes.map(({ here, there }) => `--volume=${here}:${there}`),
      ];
      // In a mount namespace of its own, because buildah 1.28 leaves the source of `RUN --mount=from=` mounted.
      await runVisibly('unshare', ['--mount', 'buildah', ...store, 'build', ...flags, ...args], machine.env);
      return `unpacked in ${await unpack(tag, into)}`;
    },
  };
}

/** The name of a stand-in in the store. */
const standInName = (image: string, architecture: Architecture): string =>
  `localhost/${image}-${architecture}`;

/** The driver vfs works on every file system, but copies all files for each layer. */
async function storeFlags(machine: Machine, folder: string): Promise<string[]> {
  const flagsOf = (driver: string) => [
    `--storage-driver=${driver}`,
    `--root=${join(folder, `store-${driver}`)}`,
    `--runroot=${join(folder, `run-${driver}`)}`,
  ];
  // Without this option, a mount stays behind and the checkout cannot be deleted (containers-storage.conf(5)).
  const overlay = [...flagsOf('overlay'), '--storage-opt=overlay.skip_mount_home=true'];
  return (await machine.exec('buildah', [...overlay, 'containers'])).code === 0 ? overlay : flagsOf('vfs');
}
