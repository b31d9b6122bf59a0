import { copyFile } from 'node:fs/promises';
import { builtinModules } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';

const entry = fileURLToPath(new URL('src/main.ts', import.meta.url));
const scripts = ['keeper.sh', 'run-etcd.sh'];

/** Some packages of CommonJS call `require` for Node's own modules; an ESM file has none. */
export const requireShim =
  "import { createRequire as nannyCreateRequire } from 'node:module'; const require = nannyCreateRequire(import.meta.url);";

/**
 * Node's flags for the nanny, which shares its task's memory with etcd. Sizes are in MiB. The limit of the old space
 * stops a nanny that leaks before it affects etcd. Add only flags of sizes: with any other flag of V8, Node ignores its
 * own code cache at each start (see `interpretFromNowOn`).
 */
export const nannyNodeFlags = ['--max-semi-space-size=4', '--max-old-space-size=48'];

/** The command of a container, given Node and a file that `bundleNanny` has written. */
export const containerCommand = (node: string, bundle: string): [string, ...string[]] => [
  '/bin/sh',
  path.join(path.dirname(bundle), 'keeper.sh'),
  node,
  ...nannyNodeFlags,
  bundle,
];

/**
 * Settings of glibc's malloc, which Node takes its buffers from (mallopt(3)). All threads share one heap, and blocks of
 * more than 128 KiB go back to the system as soon as they are freed. By default each thread has a heap of its own, and
 * glibc raises the limit of 128 KiB when a larger block is freed: a nanny that ships large values then keeps 10 MB
 * more.
 */
export const nannyEnvironment = { MALLOC_ARENA_MAX: '1', MALLOC_MMAP_THRESHOLD_: '131072' };

/**
 * Loads each of Node's own modules only when the first module of ours that imports it runs, because CommonJS is loaded
 * on demand. An ESM import would load all of it before any of our code runs: node:http also brings Node's fetch and
 * WebSocket, which the nanny does not use. That costs 25 ms of each start and 2 MB of memory.
 */
const builtinsWhenNeeded: Plugin = {
  name: 'builtins-when-needed',
  setup(builder) {
    builder.onResolve({ filter: /^(node:)?[a-z_0-9/]+$/ }, ({ path: name }) => {
      const bare = name.replace('node:', '');
      return builtinModules.includes(bare) ? { path: bare, namespace: 'builtin' } : undefined;
    });
    builder.onLoad({ filter: /.*/, namespace: 'builtin' }, ({ path: name }) => ({
      contents: `module.exports = process.getBuiltinModule('node:${name}');`,
    }));
  },
};

/**
 * Bundles the nanny into one ESM file for Node 24 and puts its shell scripts next to it. Run it with
 * `containerCommand`.
 * @returns the files that went into it
 */
export async function bundleNanny(outFile: string): Promise<string[]> {
  const { metafile } = await build({
    entryPoints: [entry],
    outfile: outFile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node24',
    minify: true,
    legalComments: 'none',
    banner: { js: requireShim },
    logLevel: 'warning',
    plugins: [builtinsWhenNeeded],
    metafile: true,
  });
  for (const script of scripts) {
    await copyFile(
      path.join(path.dirname(entry), 'process', script),
      path.join(path.dirname(outFile), script),
    );
  }
  return Object.keys(metafile.inputs).map((file) => path.resolve(file));
}
