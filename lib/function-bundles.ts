import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buildSync } from 'esbuild';
import { buildOrReuseSync, commonSources } from './build-cache.ts';

/** CommonJS dependencies inside an ESM bundle still call require(). */
const requireShim = "import{createRequire as __cr}from'node:module';const require=__cr(import.meta.url);";

export const functionSources = [
  ...commonSources,
  'client/api',
  'client/generated',
  'lambdas',
  'lib/function-bundles.ts',
];

const bundled = new Map<string, string>();

/**
 * A folder with the bundles of all functions, which lasts as long as this process. All syntheses of the same sources
 * share one build.
 */
export function functionBundles(repoDir: string): string {
  const known = bundled.get(repoDir);
  if (known !== undefined) return known;
  const folder = mkdtempSync(path.join(tmpdir(), 'etcd-nanny-functions-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const outdir = path.join(folder, 'functions');
  const inputs = { repoDir, sources: functionSources, settings: {} };
  buildOrReuseSync(inputs, outdir, () => bundleFunctions(repoDir, outdir));
  bundled.set(repoDir, outdir);
  return outdir;
}

/**
 * Bundles lambdas/functions/<name>/handler.ts into `<outdir>/<name>/index.mjs`, with its source map. One call for all
 * reads shared files only once. The AWS SDK goes into the bundles too, so that the tested version runs.
 * @returns the files that were bundled
 */
export function bundleFunctions(repoDir: string, outdir: string): string[] {
  const functions = path.join(repoDir, 'lambdas', 'functions');
  const handlers = readdirSync(functions)
    .map((name) => ({ in: path.join(functions, name, 'handler.ts'), out: `${name}/index` }))
    .filter((handler) => existsSync(handler.in));
  const { metafile, outputFiles } = buildSync({
    entryPoints: handlers,
    // Source maps name their sources relative to this folder. With `outdir`, the assets' hashes would depend on its path.
    outdir: functions,
    write: false,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node24',
    mainFields: ['module', 'main'],
    minify: true,
    // Errors take their names from their classes, so minifying must keep these.
    keepNames: true,
    sourcemap: true,
    sourcesContent: false,
    legalComments: 'none',
    banner: { js: requireShim },
    logLevel: 'warning',
    metafile: true,
  });
  for (const { path: inPlace, contents } of outputFiles) {
    const file = path.join(outdir, path.relative(functions, inPlace));
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, contents);
  }
  return Object.keys(metafile.inputs);
}
