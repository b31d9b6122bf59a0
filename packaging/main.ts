/**
 * `npm run package`: everything that `npm pack` puts beside the manifest, as JavaScript, in dist/js: Node runs no TypeScript below
 * node_modules. The folder mirrors the repository, so that code finds its files at the same places.
 */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { bundlePage } from '../cli/console/bundle-page.ts';
import { bundleFunctions } from '../lib/function-bundles.ts';
import { bundleNanny } from '../node-image/bundle.ts';
import { bundleCli } from './cli.ts';
import { bundleConstructs, writeTypes } from './construct.ts';
import { copyImageContext } from './image-context.ts';
import { synthesizeOnce } from './prebuild.ts';
import { packageSbom } from './sbom.ts';

const root = path.resolve(import.meta.dirname, '..');
const out = path.join(root, 'dist', 'js');
const begin = Date.now();
const step = (what: string): void => console.log(`${((Date.now() - begin) / 1000).toFixed(1)} s  ${what}`);

rmSync(out, { recursive: true, force: true });
mkdirSync(out, { recursive: true });
const { name, version } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as {
  name: string;
  version: string;
};
writeFileSync(path.join(out, 'package.json'), `${JSON.stringify({ name, version, type: 'module' })}\n`);
const proxyFiles = ['haproxy.cfg', 'route.lua', 'image'].map((file) => `lib/cell-endpoint/${file}`);
for (const file of ['console/index.html', 'console/icon.svg', ...proxyFiles]) {
  cpSync(path.join(root, file), path.join(out, file), { recursive: true });
}
// This flag turns the CDK's findings into errors. The user's CDK may have rules that are newer than this release.
const cdkJson = JSON.parse(readFileSync(path.join(root, 'cdk.json'), 'utf8'));
delete cdkJson.context['@aws-cdk/core:validateAgainstDefaultRules'];
writeFileSync(path.join(out, 'cdk.json'), JSON.stringify(cdkJson));
copyImageContext(root, out);
step('Templates and types, and the constructs concurrently');
const background = Promise.all([
  synthesizeOnce(root, path.join(out, 'ready', 'cdk.out')),
  writeTypes(root, out),
]);
// `background` is awaited below. Until then a failure must not count as an unhandled rejection.
background.catch(() => {});
const constructs = await bundleConstructs(root, out);
step('The functions');
const functions = bundleFunctions(root, path.join(out, 'lambdas', 'functions'));
step('The CLI and the local cloud');
const cli = await bundleCli(root, out);
const page = await bundlePage(path.join(root, 'console'));
writeFileSync(path.join(out, 'console', 'main.js'), page.js);
writeFileSync(path.join(out, 'console', 'main.css'), page.css);
step('The nanny');
const nanny = await bundleNanny(path.join(out, 'ready', 'main.mjs'));
const bundled = [constructs, functions, cli, page.inputs, nanny]
  .flat()
  .map((file) => path.relative(root, file));
const lock = JSON.parse(readFileSync(path.join(root, 'package-lock.json'), 'utf8'));
// Beside the package, for .ci/release.
writeFileSync(path.join(root, 'dist', 'package.cdx.json'), packageSbom(version, bundled, lock));
await background;
step('dist/js is ready: npm pack');
