import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join, relative } from 'node:path';

/** Everything that determines the result of a build. */
export interface Inputs {
  readonly repoDir: string;
  /** The files and folders that the build reads, relative to `repoDir`. */
  readonly sources: readonly string[];
  /** All other inputs, as JSON. */
  readonly settings: unknown;
}

/** A folder that is built from the files of a checkout. */
export interface Build extends Inputs {
  /** The result. It must not depend on its own path, because other state folders get copies of it. */
  readonly directory: string;
  /** The file that holds the hash of the inputs of `directory`. */
  readonly stamp: string;
  run(): Promise<unknown>;
}

/** npm lists the installed packages in node_modules/.package-lock.json. They can differ from the project's lock file. */
export const commonSources = [
  'contracts',
  'package.json',
  'package-lock.json',
  'node_modules/.package-lock.json',
  'tsconfig.json',
];

/** The builds that all syntheses and local clouds of a checkout share, each in a folder named after its inputs. */
export const buildCacheOf = (repoDir: string): string => join(repoDir, '.cache', 'builds');

/** The cache keeps this many of the most recently used builds. */
export const keptBuilds = 12;

/**
 * Brings `directory` up to date. It runs the build only if neither the directory nor the cache has a result of the same
 * inputs.
 * @returns whether it ran the build
 */
export async function buildOrReuse(build: Build): Promise<boolean> {
  const { directory, stamp } = build;
  const hash = hashOfInputs(build);
  if (existsSync(directory) && existsSync(stamp) && readFileSync(stamp, 'utf8') === hash) return false;
  rmSync(stamp, { force: true });
  const isCached = restore(build, hash, directory);
  if (!isCached) {
    await build.run();
    if (!storeIfCurrent(build, hash, directory)) return true;
  }
  writeFileSync(stamp, hash);
  return !isCached;
}

/** Fills `directory` from the cache, or else with `run`. For the CDK, whose constructs cannot wait. */
export function buildOrReuseSync(inputs: Inputs, directory: string, run: () => unknown): void {
  const hash = hashOfInputs(inputs);
  if (restore(inputs, hash, directory)) return;
  run();
  storeIfCurrent(inputs, hash, directory);
}

export function hashOfInputs({ repoDir, sources, settings }: Inputs): string {
  const hash = createHash('sha256').update(JSON.stringify([process.version, settings]));
  for (const file of sources.flatMap((source) => filesOf(join(repoDir, source))).sort())
    hash.update(`\0${relative(repoDir, file)}\0`).update(readFileSync(file));
  return hash.digest('hex');
}

function filesOf(path: string): string[] {
  if (!existsSync(path)) return [];
  if (statSync(path).isFile()) return [path];
  return readdirSync(path, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
}

/** @returns false, with `directory` empty, if the cache has no such entry or another process has removed it meanwhile */
function restore({ repoDir }: Inputs, hash: string, directory: string): boolean {
  const entry = join(buildCacheOf(repoDir), hash);
  remove(directory);
  try {
    const now = new Date();
    utimesSync(entry, now, now);
    cpSync(entry, directory, { recursive: true });
    if (existsSync(entry)) return true;
  } catch {
    // The caller builds it.
  }
  remove(directory);
  mkdirSync(directory, { recursive: true });
  return false;
}

/** @returns false if a file was saved during the build, because the result may then belong to neither version of it */
function storeIfCurrent(inputs: Inputs, hash: string, directory: string): boolean {
  if (hashOfInputs(inputs) !== hash) return false;
  store(directory, buildCacheOf(inputs.repoDir), hash);
  return true;
}

/** Entries appear and disappear by renaming, so other processes never see a partial one. */
function store(directory: string, cache: string, hash: string): void {
  let scratch: string | undefined;
  try {
    mkdirSync(cache, { recursive: true });
    scratch = mkdtempSync(join(cache, 'partial-'));
    cpSync(directory, join(scratch, hash), { recursive: true });
    renameSync(join(scratch, hash), join(cache, hash));
    const entries = readdirSync(cache)
      .map((name) => ({ name, usedAt: statSync(join(cache, name)).mtimeMs }))
      .filter(({ name }) => join(cache, name) !== scratch)
      .sort((a, b) => b.usedAt - a.usedAt);
    for (const { name } of entries.slice(keptBuilds)) renameSync(join(cache, name), join(scratch, name));
  } catch {
    // The checkout is read-only, or another process has stored the same build first. The caller has its result anyway.
  } finally {
    if (scratch !== undefined) remove(scratch);
  }
}

const remove = (path: string): void => rmSync(path, { recursive: true, force: true });
