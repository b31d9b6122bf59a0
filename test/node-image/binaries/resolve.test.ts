import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { defaultVersion } from '../../../contracts/etcd/versions.ts';
import { resolveAny, resolveDefault } from '../../../node-image/binaries/any.ts';
import { availableVersions } from '../../../node-image/binaries/available.ts';
import { createStage, publish } from '../../../node-image/binaries/cache.ts';
import { EtcdUnavailableError } from '../../../node-image/binaries/failure.ts';
import { type ResolveOptions, resolveEtcd } from '../../../node-image/binaries/resolve.ts';
import { SourceFailure } from '../../../node-image/binaries/source.ts';
import { fakeMachine, fakeSource, putBinaries, putFile, temporaryFolder } from './fake-machine.ts';

const giving = (name: 'release' | 'go' | 'debian' | 'path') =>
  fakeSource(name, (version, stage) => putBinaries(stage, version));
const failing = (name: 'release' | 'go' | 'debian' | 'path', reason: string, advice?: string) =>
  fakeSource(name, async () => {
    throw new SourceFailure(reason, advice);
  });

describe('the order of sources', () => {
  test('an explicit directory wins over the cache, and nothing is written to it', async () => {
    const [directory, cacheDir] = [await temporaryFolder(), await temporaryFolder()];
    await putBinaries(join(directory, '3.6.18'), '3.6.18');
    await putBinaries(join(cacheDir, '3.6.18'), '3.6.18');
    const found = await resolveEtcd('3.6.18', { machine: fakeMachine(), directory, cacheDir, sources: [] });
    expect(found).toMatchObject({ source: 'directory', root: directory, dir: join(directory, '3.6.18') });
    expect(await readdir(join(directory, '3.6.18'))).toEqual(['etcd', 'etcdctl', 'etcdutl']);
  });

  test('the cache wins over every source that would have to fetch', async () => {
    const cacheDir = await temporaryFolder();
    await putBinaries(join(cacheDir, '3.6.18'), '3.6.18');
    const source = giving('release');
    const found = await resolveEtcd('3.6.18', { machine: fakeMachine(), cacheDir, sources: [source] });
    expect(found.source).toBe('cache');
    expect(source.asked).toEqual([]);
  });

  test('the first source that has the version ends the search, and the next call finds it in the cache', async () => {
    const cacheDir = await temporaryFolder();
    const sources = [failing('path', 'not there'), giving('go'), giving('debian')];
    const options = { machine: fakeMachine(), cacheDir, sources };
    const first = await resolveEtcd('3.6.18', options);
    const second = await resolveEtcd('3.6.18', options);
    expect(first).toMatchObject({ source: 'go', etcd: join(cacheDir, '3.6.18', 'etcd') });
    expect(second).toMatchObject({ source: 'cache', origin: 'go', dir: first.dir });
    expect(sources.map((source) => source.asked.length)).toEqual([1, 1, 0]);
  });
});

describe('what a source gives', () => {
  test('is not put into the cache when it is the wrong version', async () => {
    const cacheDir = await temporaryFolder();
    const liar = fakeSource('release', (_, stage) => putBinaries(stage, '3.5.0'));
    const options = { machine: fakeMachine(), cacheDir, sources: [liar] };
    await expect(resolveEtcd('3.6.18', options)).rejects.toThrow(/is 3\.5\.0, not 3\.6\.18/);
    expect(await readdir(cacheDir)).toEqual([]);
  });

  test('is not put into the cache when a binary is missing or does not run', async () => {
    const cacheDir = await temporaryFolder();
    const partial = fakeSource('go', (version, stage) => putFile(join(stage, 'etcd'), `etcd ${version}`));
    const broken = fakeSource('debian', (_, stage) => putFile(join(stage, 'etcd'), 'garbage'));
    const options = { machine: fakeMachine(), cacheDir, sources: [partial, broken] };
    const error = await resolveEtcd('3.6.18', options).catch((thrown: unknown) => thrown);
    expect(String(error)).toMatch(/etcdctl is missing/);
    expect(String(error)).toMatch(/does not run here/);
    expect(await readdir(cacheDir)).toEqual([]);
  });

  test('replaces a cached version that does not work', async () => {
    const cacheDir = await temporaryFolder();
    await putFile(join(cacheDir, '3.6.18', 'etcd'), 'cut short');
    const found = await resolveEtcd('3.6.18', { machine: fakeMachine(), cacheDir, sources: [giving('go')] });
    expect(found.source).toBe('go');
    expect(await readdir(cacheDir)).toEqual(['3.6.18']);
  });
});

describe('several calls at once', () => {
  test('get a version from its source once, and all return it', async () => {
    const cacheDir = await temporaryFolder();
    const source = giving('go');
    const options = { machine: fakeMachine(), cacheDir, sources: [source] };
    const found = await Promise.all([1, 2, 3].map(() => resolveEtcd('3.6.18', options)));
    expect(source.asked).toEqual(['3.6.18']);
    expect(new Set(found.map((one) => one.dir)).size).toBe(1);
    expect(await readdir(cacheDir)).toEqual(['3.6.18']);
  });

  test('leave one working folder, even without a lock', async () => {
    const cacheDir = await temporaryFolder();
    const machine = fakeMachine();
    const stages = await Promise.all([1, 2, 3, 4].map(() => createStage(cacheDir, '3.6.18')));
    await Promise.all(stages.map((stage) => putBinaries(stage, '3.6.18')));
    await Promise.all(stages.map((stage) => publish(stage, cacheDir, '3.6.18', 'go', machine)));
    expect(await readdir(cacheDir)).toEqual(['3.6.18']);
  });

  test('continue when a dead process has left its lock and a half-filled folder', async () => {
    const cacheDir = await temporaryFolder();
    const { hostname } = await import('node:os');
    // The highest possible pid on Linux is 2^22: no process has this one.
    await putFile(join(cacheDir, '.lock-3.6.18'), `${2 ** 22 + 1} ${hostname()}\n`);
    await putFile(join(cacheDir, '.stage-3.6.18-dead', 'etcd'), 'half');
    const found = await resolveEtcd('3.6.18', { machine: fakeMachine(), cacheDir, sources: [giving('go')] });
    expect(found.source).toBe('go');
    expect(await readdir(cacheDir)).toEqual(['3.6.18']);
  });
});

describe('when nothing works', () => {
  test('one message names every source with its reason and what to do', async () => {
    const cacheDir = await temporaryFolder();
    const sources = [
      failing('path', 'no etcd on PATH'),
      failing('release', 'the site is away', 'set a proxy'),
      failing('go', 'no go', 'install go'),
      failing('debian', 'no dpkg'),
    ];
    const options: ResolveOptions = { machine: fakeMachine(), cacheDir, directory: '/none', sources };
    const error = await resolveEtcd('3.6.18', options).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(EtcdUnavailableError);
    const { message } = error as Error;
    for (const part of [
      'directory',
      'cache',
      'no etcd on PATH',
      'the site is away',
      'set a proxy',
      'no go',
    ]) {
      expect(message).toContain(part);
    }
    expect(message).toContain('install go');
    expect(message).toContain('no dpkg');
  });

  test('an unexpected error in one source does not end the search', async () => {
    const cacheDir = await temporaryFolder();
    const crashing = fakeSource('release', async () => {
      throw new Error('ENOSPC: no space left on device');
    });
    const options = { machine: fakeMachine(), cacheDir, sources: [crashing, giving('go')] };
    expect((await resolveEtcd('3.6.18', options)).source).toBe('go');
  });

  test.each(['3.6', 'latest', '../3.6.18', ''])(
    '"%s" is refused before anything is tried',
    async (version) => {
      const source = giving('go');
      const options = { machine: fakeMachine(), cacheDir: await temporaryFolder(), sources: [source] };
      await expect(resolveEtcd(version, options)).rejects.toThrow(/exact version/);
      expect(source.asked).toEqual([]);
    },
  );

  test('one message says that the cache folder cannot be created', async () => {
    const folder = await temporaryFolder();
    await putFile(join(folder, 'file'), '');
    const options = { machine: fakeMachine(), cacheDir: join(folder, 'file', 'cache'), sources: [] };
    await expect(resolveEtcd('3.6.18', options)).rejects.toThrow(/give another cache directory/);
  });

  test('the error names a machine that etcd is not built for', async () => {
    const machine = fakeMachine({ os: 'win32' });
    const options = { machine, cacheDir: await temporaryFolder(), sources: [giving('go')] };
    await expect(resolveEtcd('3.6.18', options)).rejects.toThrow(/not built for win32/);
  });
});

describe('the version that is chosen for this machine', () => {
  test('is the default if it is available', async () => {
    const options = { machine: fakeMachine(), cacheDir: await temporaryFolder(), sources: [giving('go')] };
    expect((await resolveDefault(options)).version).toBe(defaultVersion);
  });

  test('is a deprecated one rather than none, and the reason is given once', async () => {
    const lines: string[] = [];
    const old = fakeSource('debian', async (version, stage) => {
      if (version !== '3.5.30') throw new SourceFailure('no package of it');
      await putBinaries(stage, version);
    });
    const options = {
      machine: fakeMachine(),
      cacheDir: await temporaryFolder(),
      sources: [old],
      onProgress: (line: string) => lines.push(line),
    };
    expect((await resolveDefault(options)).version).toBe('3.5.30');
    expect(lines.filter((line) => line.includes('no package of it'))).toHaveLength(1);
    expect(lines.at(-1)).toMatch(/using etcd 3\.5\.30: 3\.6\.18.* is not available here/);
  });

  test('is never a refused one', async () => {
    const old = fakeSource('debian', async (version, stage) => {
      if (version !== '3.4.23') throw new SourceFailure('no package of it');
      await putBinaries(stage, version);
    });
    const options = { machine: fakeMachine(), cacheDir: await temporaryFolder(), sources: [old] };
    await expect(resolveDefault(options)).rejects.toThrow(/none of etcd 3\.6\.18, .* is available/);
    expect((await resolveEtcd('3.4.23', options)).version).toBe('3.4.23');
  });

  test('is taken from the minors that are asked for', async () => {
    const options = { machine: fakeMachine(), cacheDir: await temporaryFolder(), sources: [giving('go')] };
    expect((await resolveAny({ ...options, minors: ['3.5'] })).version).toBe('3.5.37');
    await expect(resolveAny({ ...options, minors: ['2.3'] })).rejects.toThrow(/no etcd version is known/);
  });
});

describe('the list of available versions', () => {
  test('is made without a download', async () => {
    const cacheDir = await temporaryFolder();
    await putBinaries(join(cacheDir, '3.5.37'), '3.5.37');
    const source = giving('go');
    source.probe = async (version) => {
      if (version !== '3.6.18') throw new SourceFailure('not pinned');
    };
    const all = await availableVersions({ machine: fakeMachine(), cacheDir, sources: [source] });
    const ready = all.filter((entry) => entry.sources.length > 0);
    expect(ready.map((entry) => [entry.version, entry.sources])).toEqual([
      ['3.6.18', ['go']],
      ['3.5.37', ['cache']],
    ]);
    expect(source.asked).toEqual([]);
  });
});
