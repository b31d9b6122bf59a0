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

/** A folder that is built from the files of a checkout. */
export interface Build {
  readonly repoDir: string;
  /** The files and folders that the build reads, relative to `repoDir`. */
  readonly sources: readonly string[];
  /** All other inputs, as JSON. */
  readonly settings: unknown;
  /** The result. It must not depend on its own path, because other state folders get copies of it. */
  readonly directory: string;
  /** The file that holds the hash of the inputs of `directory`. */
  readonly stamp: string;
  run(): Promise<unknown>;
}

/** The builds that all local clouds of a checkout share, each in a folder that is named after its inputs. */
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
  const cache = buildCacheOf(build.repoDir);
  const isCached = restore(join(cache, hash), directory);
  if (!isCached) {
    remove(directory);
    mkdirSync(directory, { recursive: true });
    await build.run();
    // If a file was saved during the build, the result may belong to neither version of it.
    if (hashOfInputs(build) !== hash) return true;
    store(directory, cache, hash);
  }
  writeFileSync(stamp, hash);
  return !isCached;
}

function hashOfInputs({ repoDir, sources, settings }: Build): string {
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

/** @returns false if the cache has no such entry, or if another cloud has removed it meanwhile */
function restore(entry: string, directory: string): boolean {
  try {
    const now = new Date();
    utimesSync(entry, now, now);
    remove(directory);
    cpSync(entry, directory, { recursive: true });
    return existsSync(entry);
  } catch {
    return false;
  }
}

/** Entries appear and disappear by renaming, so other clouds never see a partial one. */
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
    // The checkout is read-only, or another cloud has stored the same build first. This cloud has its result anyway.
  } finally {
    if (scratch !== undefined) remove(scratch);
  }
}

const remove = (path: string): void => rmSync(path, { recursive: true, force: true });
