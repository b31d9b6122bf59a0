/**
 * Runs the CLI of a checkout from a bundle in .cache/cli, because loading its 600 modules one by one takes nearly twice
 * as long. The first command after a change of the sources builds the bundle.
 */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import module from 'node:module';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

const root = resolve(import.meta.dirname, '..');
const cache = join(root, '.cache/cli');
const index = join(cache, 'current.json');
/** A running command still loads parts of its bundle, so a new build deletes only bundles that are older than this. */
const keptMs = 24 * 3_600_000;

/** Changes when one of the files is written, replaced or deleted, or the checkout is copied. */
function stampOf(files) {
  const stats = files.map((file) => statSync(join(root, file), { throwIfNoEntry: false }));
  return [root, ...stats.map((stat) => `${stat?.ctimeMs}/${stat?.size}`)].join();
}

function currentBundle() {
  try {
    const { entry, inputs, stamp } = JSON.parse(readFileSync(index, 'utf8'));
    return stamp === stampOf(inputs) && statSync(entry).isFile() ? entry : undefined;
  } catch {
    return undefined;
  }
}

async function newBundle() {
  mkdirSync(cache, { recursive: true });
  for (const name of readdirSync(cache)) {
    const old = join(cache, name);
    if (Date.now() - statSync(old).mtimeMs > keptMs) rmSync(old, { recursive: true, force: true });
  }
  const folder = mkdtempSync(join(cache, 'bundle-'));
  const begunAt = statSync(folder).ctimeMs;
  const { bundleCheckoutCli } = await import('../packaging/checkout-cli.ts');
  const { entry, inputs } = await bundleCheckoutCli(root, folder);
  const stamp = stampOf(inputs);
  // If a file was saved during the build, the bundle may have either version of it.
  if (inputs.some((file) => statSync(join(root, file)).ctimeMs >= begunAt)) return entry;
  writeFileSync(join(folder, 'index.json'), JSON.stringify({ entry, inputs, stamp }));
  renameSync(join(folder, 'index.json'), index);
  return entry;
}

// The cache is not in /tmp, Node's default: any user of the machine could leave compiled code for this one there.
module.enableCompileCache?.(join(root, '.cache/node'));

// In a checkout that cannot be written, or with a syntax error, Node loads the sources and reports what is wrong.
const entry = currentBundle() ?? (await newBundle().catch(() => join(root, 'bin/main.ts')));
await import(pathToFileURL(entry).href);
