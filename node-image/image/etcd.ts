import { chmod, copyFile, mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { serverModule } from '../../contracts/etcd/patches.ts';
import { knownVersion, minorOf, newestOfMinor, type Platform } from '../../contracts/etcd/versions.ts';
import { isFile } from '../binaries/cache.ts';
import type { Machine } from '../binaries/machine.ts';
import { createOnce, type Source, type SourceContext, SourceFailure } from '../binaries/source.ts';
import { goSource } from '../binaries/sources/go.ts';
import { releaseSource } from '../binaries/sources/release.ts';
import { type GoBinary, parseBuildInfo } from './go-modules.ts';

/** Programs in the image. etcdctl is not among them, because the nanny never runs it. */
export const inImage = ['etcd', 'etcdutl'] as const;

const moduleOf = { etcd: 'server', etcdutl: 'etcdutl' } as const;

/**
 * Binaries that were built before, in `<directory>/<version>`. They are taken only if Go's build info in them names the
 * pinned modules.
 */
export function directorySource(directory: string): Source {
  const find = async (version: string) => {
    if (!(await isFile(join(directory, version, 'etcd'))))
      throw new SourceFailure('no binaries were given for this version');
  };
  return {
    name: 'directory',
    probe: find,
    async obtain(version, stage) {
      await find(version);
      for (const name of inImage) await copyFile(join(directory, version, name), join(stage, name));
    },
  };
}

export interface ImageEtcd {
  readonly version: string;
  readonly source: string;
  /**
   * Only the newest patch of each minor comes with etcdutl, which takes 5 MB (compressed). `findProgram` takes that one
   * for the other patches too.
   */
  readonly binaries: { readonly etcd: GoBinary; readonly etcdutl?: GoBinary };
}

/**
 * Puts etcd of each version, and etcdutl of each minor, into `<out>/<version>`. The binaries are never run, because
 * they may be for another platform than this machine's. A release is checked by its pinned SHA-256, everything else by
 * the go.sum hash in its build info.
 * @throws Error with the failure of each source
 */
export async function etcdForImage(options: {
  readonly versions: readonly string[];
  readonly patches?: SourceContext['patches'];
  readonly out: string;
  readonly os: string;
  readonly arch: string;
  readonly machine: Machine;
  readonly sources: readonly Source[];
  readonly onProgress: (line: string) => void;
}): Promise<ImageEtcd[]> {
  const { os, arch, machine, onProgress } = options;
  const context: SourceContext = {
    machine: { ...machine, exec: (command, args, how) => machine.exec(command, args, crossed(how)) },
    platform: `${os}-${arch}` as Platform,
    cacheDir: options.out,
    allowUnpinned: false,
    patches: options.patches,
    progress: onProgress,
    once: createOnce(),
  };
  const crossed = (how: Parameters<Machine['exec']>[2]) => ({
    ...how,
    env: { GOOS: os, GOARCH: arch, ...how?.env },
  });
  const made: ImageEtcd[] = [];
  for (const version of options.versions) {
    const wanted =
      newestOfMinor(minorOf(version), options.versions) === version ? inImage : (['etcd'] as const);
    made.push(await obtain(version, wanted, options.sources, options.out, context));
    onProgress(`etcd ${version} for ${os}/${arch}: from ${made.at(-1)!.source}`);
  }
  return made;
}

async function obtain(
  version: string,
  wanted: readonly (typeof inImage)[number][],
  sources: readonly Source[],
  out: string,
  context: SourceContext,
): Promise<ImageEtcd> {
  const failures: string[] = [];
  for (const source of sources) {
    const stage = join(out, `.stage-${version}`);
    await mkdir(stage, { recursive: true });
    try {
      await source.obtain(version, stage, { ...context, wanted });
      const found = await inspect(version, wanted, stage, source.name, context);
      await mkdir(join(out, version), { recursive: true });
      for (const name of wanted) {
        await chmod(join(stage, name), 0o755);
        await rename(join(stage, name), join(out, version, name));
      }
      return { version, source: source.name, binaries: found };
    } catch (error) {
      if (!(error instanceof SourceFailure)) throw error;
      failures.push(`${source.name}: ${error.message}`);
    } finally {
      await rm(stage, { recursive: true, force: true });
    }
  }
  throw new Error(`etcd ${version} for ${context.platform} is not available. ${failures.join('; ')}`);
}

async function inspect(
  version: string,
  wanted: readonly (typeof inImage)[number][],
  stage: string,
  source: string,
  { machine, platform, patches }: SourceContext,
): Promise<ImageEtcd['binaries']> {
  const pinned = knownVersion(version)?.goModules;
  const check = async (name: (typeof inImage)[number]): Promise<GoBinary> => {
    const result = await machine.exec('go', ['version', '-m', join(stage, name)], { timeoutMs: 60_000 });
    if (result.code !== 0) throw new SourceFailure(`go cannot read ${name}: ${result.stderr.trim()}`);
    const binary = parseBuildInfo(result.stdout.toString('utf8'));
    if (`${binary.os}-${binary.arch}` !== platform)
      throw new SourceFailure(`${name} is for ${binary.os}/${binary.arch}`);
    const { path, version: is } = binary.main;
    // The etcd project builds releases in its own checkout, so they name no module version. The SHA-256 of their
    // archive has been checked instead.
    if (source === 'release') return binary;
    // `etcdPatches` pins only the server's module, which etcdutl contains too.
    const { sum } = pinned
      ? binary.main
      : ([binary.main, ...binary.modules].find((each) => each.path === serverModule) ?? {});
    const wanted = pinned?.[moduleOf[name]] ?? patches?.[version]?.module;
    if (
      path !== `go.etcd.io/etcd/${moduleOf[name]}/v3` ||
      is !== `v${version}` ||
      wanted === undefined ||
      sum !== wanted
    )
      throw new SourceFailure(`${name} is ${path} ${is} ${sum}, not the pinned ${version} ${wanted}`);
    return binary;
  };
  return {
    etcd: await check('etcd'),
    ...(wanted.includes('etcdutl') && { etcdutl: await check('etcdutl') }),
  };
}

/** In order of preference; `release,go` unless the build says otherwise. */
export function imageSources(names: string, directory: string): Source[] {
  const all: Readonly<Record<string, Source>> = {
    directory: directorySource(directory),
    release: releaseSource,
    go: goSource,
  };
  return names.split(',').map((name) => {
    const source = all[name.trim()];
    if (source === undefined)
      throw new Error(`There is no source "${name}": ${Object.keys(all).join(', ')}.`);
    return source;
  });
}
