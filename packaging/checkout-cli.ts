import { readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { requireShim } from '../node-image/bundle.ts';

/** Every command loads these packages, and they have many files. All others stay in node_modules. */
const bundledPackages = /^(zod|yaml)(\/|$)/;

/**
 * Bundles the CLI for bin/run-checkout.mjs. Unlike the package's bundle, it depends on the checkout: the local cloud runs
 * from its sources.
 * @returns the file to run, and the files that it was made from, relative to `root`
 */
export async function bundleCheckoutCli(
  root: string,
  outdir: string,
): Promise<{ entry: string; inputs: string[] }> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['bin/main.ts'],
    outdir,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    // A command loads only the chunks that it needs.
    splitting: true,
    platform: 'node',
    format: 'esm',
    target: 'node24',
    // Errors take their names from their classes, and bundling renames classes of the same name.
    keepNames: true,
    banner: { js: requireShim },
    logLevel: 'silent',
    metafile: true,
    plugins: [inCheckout(root)],
  });
  const inputs = ['packaging/checkout-cli.ts', 'node-image/bundle.ts', ...Object.keys(metafile.inputs)];
  return { entry: path.join(outdir, 'main.mjs'), inputs };
}

const inCheckout = (root: string): Plugin => ({
  name: 'in-checkout',
  setup(builder) {
    builder.onResolve({ filter: /^[^./]/ }, ({ path: name, kind }) =>
      kind === 'entry-point' || bundledPackages.test(name) ? undefined : { external: true },
    );
    builder.onResolve({ filter: /^\.\.\/local\// }, ({ path: name, kind, resolveDir }) => {
      const file = path.resolve(resolveDir, name);
      const isOfLocalCloud = kind === 'dynamic-import' && file.startsWith(path.join(root, 'local/'));
      return isOfLocalCloud ? { path: pathToFileURL(file).href, external: true } : undefined;
    });
    // Source files find other files by their own URL.
    builder.onLoad({ filter: /\.ts$/ }, ({ path: file }) => ({
      contents: readFileSync(file, 'utf8').replaceAll(
        'import.meta.url',
        JSON.stringify(pathToFileURL(file).href),
      ),
      loader: 'ts',
    }));
  },
});
