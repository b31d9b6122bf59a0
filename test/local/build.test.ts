// @module-tag exhaustive

import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { buildCacheOf, buildOrReuse, buildOrReuseSync, keptBuilds } from '../../lib/build-cache.ts';
import { functionSources } from '../../lib/function-bundles.ts';
import { appSources, nannySources, synthesize } from '../../local/runtime/build.ts';

const root = join(import.meta.dirname, '../..');
const inputs = {
  'a function': 'lambdas/functions/create/handler.ts',
  'a construct': 'lib/constructs/backup-bucket.ts',
  'the settings in cdk.json': 'cdk.json',
  'the version of the project': 'package.json',
  'the installed packages': 'node_modules/.package-lock.json',
};
const unrelated = 'cli/deployment/api.ts';

let repoDir: string;
const newState = () => mkdtempSync(join(repoDir, 'state-'));
const edit = (file: string) => appendFileSync(join(repoDir, file), '\n');

// A checkout with some of the real files. Its app takes no time, and its result is different each time.
beforeEach(() => {
  repoDir = mkdtempSync(join(tmpdir(), 'nanny-checkout-'));
  onTestFinished(() => rmSync(repoDir, { recursive: true }));
  for (const file of [...Object.values(inputs), unrelated]) cpSync(join(root, file), join(repoDir, file));
  const app = join(repoDir, 'local/runtime/synth-main.ts');
  mkdirSync(dirname(app), { recursive: true });
  writeFileSync(
    app,
    "process.getBuiltinModule('fs').writeFileSync(process.argv[2] + '/result', crypto.randomUUID());",
  );
});

async function start(options: Partial<Parameters<typeof synthesize>[0]> = {}) {
  const { directory, fresh } = await synthesize({ repoDir, stateDir: newState(), context: {}, ...options });
  return { fresh, result: readFileSync(join(directory, 'result'), 'utf8') };
}

describe('the templates of a local cloud', () => {
  test('are reused by a new state folder, also after a change to the CLI', async () => {
    const { fresh, result } = await start();
    edit(unrelated);
    expect([fresh, await start()]).toEqual([true, { fresh: false, result }]);
  });

  test.for(Object.entries(inputs))('are synthesized again after a change to %s', async ([, file]) => {
    const stateDir = newState();
    const before = await start({ stateDir });
    edit(file);
    const after = await start({ stateDir });
    expect(after.fresh).toBe(true);
    expect(after.result).not.toBe(before.result);
    expect(await start()).toEqual({ fresh: false, result: after.result });
  });

  test.for([{ context: { cells: 2 } }, { environment: { CDK_CONTEXT_JSON: '{"cells":2}' } }])(
    'are synthesized again for the setting %j, and the earlier ones are kept',
    async (setting) => {
      const stateDir = newState();
      const { result } = await start({ stateDir });
      const other = await start({ stateDir, ...setting });
      expect(other.fresh).toBe(true);
      expect(other.result).not.toBe(result);
      expect(await start({ stateDir })).toEqual({ fresh: false, result });
    },
  );
});

const handlers = readdirSync(join(root, 'lambdas/functions'))
  .map((name) => `lambdas/functions/${name}/handler.ts`)
  .filter((file) => existsSync(join(root, file)));

test.for([
  ['app', appSources, ['local/runtime/synth-main.ts', ...handlers]],
  ['functions', functionSources, handlers],
  ['nanny', nannySources, ['node-image/bundle.ts', 'node-image/src/main.ts']],
] as const)('the sources of the %s include every file that it imports', async ([, sources, entryPoints]) => {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: [...entryPoints],
    bundle: true,
    splitting: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    outdir: 'unused',
    write: false,
    metafile: true,
  });
  const files = Object.keys(metafile.inputs);
  expect(files.length).toBeGreaterThan(50);
  expect(files.filter((file) => !sources.some((source) => `${file}/`.startsWith(`${source}/`)))).toEqual([]);
});

describe('the cache of builds', () => {
  /** @returns whether it was built */
  const built = (settings: unknown, meanwhile = () => {}) => {
    const directory = join(newState(), 'out');
    const run = async () => {
      writeFileSync(join(directory, 'result'), '');
      meanwhile();
    };
    return buildOrReuse({ repoDir, sources: ['lib'], settings, directory, stamp: `${directory}.hash`, run });
  };

  test('keeps no build that failed', async () => {
    const fail = () => {
      throw new Error('interrupted');
    };
    await expect(built(1, fail)).rejects.toThrow('interrupted');
    expect(await built(1)).toBe(true);
  });

  test('keeps no build whose sources changed while it ran', async () => {
    const file = inputs['a construct'];
    await built(1, () => edit(file));
    cpSync(join(root, file), join(repoDir, file));
    expect(await built(1)).toBe(true);
  });

  test('keeps one of two builds that ran at the same time', async () => {
    expect(await Promise.all([built(1), built(1)])).toEqual([true, true]);
    expect(readdirSync(buildCacheOf(repoDir))).toHaveLength(1);
    expect(await built(1)).toBe(false);
  });

  test('removes the builds that have not been used for the longest time', async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    onTestFinished(() => void vi.useRealTimers());
    for (let setting = 0; setting < keptBuilds + 3; setting++) {
      await built(setting);
      vi.advanceTimersByTime(1000);
      expect(await built(0)).toBe(false);
    }
    expect(readdirSync(buildCacheOf(repoDir))).toHaveLength(keptBuilds);
  });

  test('gives a second synthesis the bundles of the first, until a function changes', () => {
    const bundles = () => {
      const result = join(newState(), 'result');
      const run = () => writeFileSync(result, crypto.randomUUID());
      buildOrReuseSync({ repoDir, sources: functionSources, settings: {} }, dirname(result), run);
      return readFileSync(result, 'utf8');
    };
    const first = bundles();
    edit(inputs['a construct']);
    expect(bundles()).toBe(first);
    edit(inputs['a function']);
    expect(bundles()).not.toBe(first);
  });

  test('is optional, so a cloud starts from a checkout that cannot be written', async () => {
    writeFileSync(join(repoDir, '.cache'), '');
    expect([await built(1), await built(1)]).toEqual([true, true]);
  });
});
