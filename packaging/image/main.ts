/**
 * `npm run image`: builds node-image/Dockerfile for the local cloud's container runtimes, or for a registry.
 *
 *   --builder NAME      docker (default), or buildah, which also unpacks the image for `--runtime runc`
 *   --stand-ins         fail if `npm run base-images` has not run, instead of pulling the real base images
 *   --go NAME           with stand-ins: a Go toolchain such as go1.26.12; default this machine's
 *   --tag NAME          default etcd-nanny/node-image:local
 *   --platform NAME     such as linux/arm64; default the builder's own
 *   --context DIR       another build context than this checkout, such as the image asset of a synthesized app
 *   --unpack DIR        with buildah: where the image is unpacked; default the folder that `--runtime runc` reads
 *   --etcd DIR          binaries made before, DIR/<version>/{etcd,etcdutl}: no network for etcd
 *   --sources NAMES     of etcd, in order: directory, release, go
 *   --versions LIST     of etcd, comma separated; default those of the default image
 *   --patches LIST      more versions, as in the setting etcdPatches: VERSION=CHECKSUM, comma separated
 */

import { cp, mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type EtcdPatches, patchesText } from '../../contracts/etcd/patches.ts';
import { imageVersions } from '../../contracts/etcd/versions.ts';
import { parseConfig } from '../../lib/config.ts';
import { nodeImageUri } from '../../local/runtime/node-image.ts';
import { isFile } from '../../node-image/binaries/cache.ts';
import { type Machine, systemMachine } from '../../node-image/binaries/machine.ts';
import { inImage } from '../../node-image/image/etcd.ts';
import { copyImageContext } from '../image-context.ts';
import { baseImages, standInLabel } from './base-images/recipes.ts';
import type { Builder, BuiltImage } from './builder.ts';
import { findBuilder } from './find-builder.ts';

const root = join(import.meta.dirname, '../..');
const dockerfilePath = 'node-image/Dockerfile';

interface ImageRequest extends BuiltImage {
  readonly etcd?: string;
  readonly sources?: string;
  readonly versions: readonly string[];
  readonly patches: EtcdPatches;
  readonly revision: string;
  readonly created: string;
  readonly version: string;
  /** File of CA certificates to trust while it is built. */
  readonly ca?: string;
  readonly go?: string;
  readonly goProxy?: string;
}

function buildArguments(request: ImageRequest, context: string): string[] {
  const sources = request.sources ?? (request.etcd === undefined ? 'release,go' : 'directory,release,go');
  const given = {
    ETCD_SOURCES: sources,
    ETCD_VERSIONS: request.versions.join(' '),
    ETCD_PATCHES: patchesText(request.patches),
    VERSION: request.version,
    REVISION: request.revision,
    CREATED: request.created,
    ...(request.goProxy && { GOPROXY: request.goProxy }),
    // With this machine's Go, the build can use this machine's compiled packages.
    ...(request.onStandIns && { NODE_DIGEST: '', GO_DIGEST: '', GO_TOOLCHAIN: request.go ?? 'local' }),
  };
  return [
    ...(request.platform === undefined ? [] : ['--platform', request.platform]),
    ...(request.ca === undefined ? [] : ['--secret', `id=ca,src=${request.ca}`]),
    ...Object.entries(given).flatMap(([name, value]) => ['--build-arg', `${name}=${value}`]),
    '--tag',
    request.tag,
    '--file',
    join(context, dockerfilePath),
    context,
  ];
}

async function main(machine: Machine): Promise<void> {
  const { values } = parseArgs({
    options: {
      builder: { type: 'string', default: 'docker' },
      'stand-ins': { type: 'boolean', default: false },
      tag: { type: 'string', default: nodeImageUri },
      platform: { type: 'string' },
      context: { type: 'string', default: root },
      unpack: { type: 'string' },
      etcd: { type: 'string' },
      go: { type: 'string' },
      sources: { type: 'string' },
      versions: { type: 'string' },
      patches: { type: 'string', default: '' },
    },
  });
  const { etcdPatches: patches = {} } = parseConfig({ etcdPatches: values.patches });
  const builder = await findBuilder(values.builder, machine, root);
  const git = await machine.exec('git', ['-C', root, 'log', '-1', '--format=%H %cI'], {});
  const [revision = 'unknown', created = ''] = git.code === 0 ? git.stdout.toString().trim().split(' ') : [];
  const dockerfile = await readFile(join(values.context, dockerfilePath), 'utf8');
  const request: ImageRequest = {
    ...values,
    dockerfile,
    versions: [...new Set([...(values.versions?.split(',') ?? imageVersions), ...Object.keys(patches)])],
    patches,
    revision,
    created,
    version: JSON.parse(await readFile(join(root, 'package.json'), 'utf8')).version,
    onStandIns: await hasStandIns(builder, dockerfile),
    ca: machine.env.NODE_EXTRA_CA_CERTS ?? machine.env.SSL_CERT_FILE,
    goProxy: machine.env.GOPROXY,
  };
  if (values['stand-ins'] && !request.onStandIns)
    throw new Error(`There are no stand-ins. Make them: npm run base-images -- --builder ${values.builder}`);
  if (request.onStandIns)
    console.error(
      'The base images are stand-ins that were made on this machine: use the result for tests only.',
    );
  const context =
    values.etcd === undefined
      ? values.context
      : await contextWith(values.context, values.etcd, request.versions);
  try {
    const result = await builder.build(buildArguments(request, context), request);
    console.log(`${request.tag}: ${result}, etcd ${request.versions.join(', ')}`);
  } finally {
    if (context !== values.context) await rm(context, { recursive: true, force: true });
  }
}

async function hasStandIns(builder: Builder, dockerfile: string): Promise<boolean> {
  for (const image of baseImages(dockerfile))
    if ((await builder.labelsOf(image))?.[standInLabel] !== undefined) return true;
  return false;
}

/** A build context with the etcd binaries of `directory` in it, because a build sees nothing outside of its context. */
async function contextWith(sources: string, directory: string, versions: readonly string[]): Promise<string> {
  const context = await mkdtemp(join(tmpdir(), 'nanny-image-'));
  copyImageContext(sources, context);
  for (const version of versions) {
    const from = join(directory, version);
    if (!(await isFile(join(from, 'etcd')))) continue;
    const to = join(context, 'node-image/etcd-binaries', version);
    await mkdir(to, { recursive: true });
    for (const name of inImage) await cp(join(from, name), join(to, name), { dereference: true });
  }
  return context;
}

try {
  await main(systemMachine(process.env));
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
