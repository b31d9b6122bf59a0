import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, readdir, readFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { defaultVersion, etcdVersions } from '../../../contracts/etcd/versions.ts';
import { resolveCompatible, resolveDefault } from '../../../node-image/binaries/any.ts';
import { platformOf, systemMachine } from '../../../node-image/binaries/machine.ts';
import { binaries, type Source, SourceFailure } from '../../../node-image/binaries/source.ts';
import { goSource } from '../../../node-image/binaries/sources/go.ts';
import { createReleaseSource } from '../../../node-image/binaries/sources/release.ts';
import { isRunning } from '../../../node-image/src/lib/processes.ts';
import { fakeMachine, fakeSource, putBinaries, putFile, sha256, temporaryFolder } from './fake-machine.ts';

const deadline = { timeout: 20_000 };

/** A source that has only these versions. */
const having = (name: Source['name'], ...versions: string[]) =>
  fakeSource(name, async (version, stage) => {
    if (!versions.includes(version)) throw new SourceFailure('it has no such version');
    await putBinaries(stage, version);
  });

async function putScript(path: string, body: string): Promise<void> {
  await putFile(path, `#!/bin/sh\n${body}\n`);
  await chmod(path, 0o755);
}

/** The release source for a site on loopback, with only this hash pinned, for 3.6.16. */
async function releaseSite(pinned: string, listener: RequestListener): Promise<Source> {
  const server = createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const versions = structuredClone(etcdVersions);
  for (const entry of Object.values(versions.versions)) entry.archives = {};
  versions.versions['3.6.16']!.archives[platformOf(systemMachine({}))!] = pinned;
  return createReleaseSource(versions, `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
}

describe('a machine without etcd', () => {
  const resolve = async (...sources: Source[]) =>
    resolveDefault({ machine: fakeMachine(), cacheDir: await temporaryFolder(), sources });

  test('downloads a deprecated patch release if it cannot compile the default, and says where it writes', async () => {
    const [work, cacheDir] = [await temporaryFolder(), await temporaryFolder()];
    const folder = `etcd-v3.6.16-${platformOf(systemMachine({}))}`;
    for (const name of binaries) await putScript(join(work, folder, name), 'echo "version: 3.6.16"');
    const archive = execFileSync('tar', ['-cz', '-C', work, folder]);
    const lines: string[] = [];
    let saidBefore = '';
    const release = await releaseSite(sha256(archive), ({ url }, response) => {
      if (url !== `/v3.6.16/${folder}.tar.gz`) return void response.writeHead(404).end();
      saidBefore = lines.join('\n');
      response.end(archive);
    });
    const go = having('go');
    const found = await resolveDefault({
      machine: systemMachine({ PATH: process.env.PATH }, new AbortController().signal),
      cacheDir,
      sources: [release, go],
      onProgress: (line) => lines.push(line),
    });
    expect([found.version, found.source, go.asked]).toEqual(['3.6.16', 'release', [defaultVersion]]);
    expect(saidBefore).toMatch(new RegExp(`downloading etcd 3.6.16 .* into ${cacheDir}`));
  });

  test('downloads another minor version instead of compiling', async () => {
    expect((await resolve(having('release', '3.7.5'), having('go', defaultVersion))).version).toBe('3.7.5');
  });

  test('compiles the default rather than download a deprecated version', async () => {
    const sources = [having('release', '3.5.30'), having('go', defaultVersion), having('debian', '3.5.30')];
    expect((await resolve(...sources)).version).toBe(defaultVersion);
  });

  test('compiles no second version after a build has failed', async () => {
    const go = having('go', '3.6.16');
    expect((await resolve(having('release'), go, having('debian', '3.5.30'))).version).toBe('3.5.30');
    expect(go.asked).toEqual([defaultVersion]);
  });

  test('is told the reason of every source if none has a version', async () => {
    await expect(resolve(having('release'), having('go'), having('debian'))).rejects.toThrow(
      /release +it has no such version\n +go +3\.6\.18: it has no such version\n +debian +it has no such version/,
    );
  });

  test.each([
    [['3.6.16', '3.6.18'], '3.6.16', '3.6.16'],
    [['3.6.16', '3.7.3'], '3.6.18', '3.6.16'],
    [['3.7.3'], '3.6.18', '3.6.18'],
  ])('with downloads of %j gets a client for %s from %s', async (downloads, version, expected) => {
    const sources = [having('release', ...downloads), having('go', version)];
    const options = { machine: fakeMachine(), cacheDir: await temporaryFolder(), sources };
    expect((await resolveCompatible(version, options)).version).toBe(expected);
  });
});

describe('an interruption', () => {
  async function start(source: Source, path = '', given?: string) {
    const cacheDir = given ?? (await temporaryFolder());
    const abort = new AbortController();
    const next = having('debian', '3.5.30');
    const lines: string[] = [];
    const result = resolveDefault({
      machine: systemMachine({ PATH: `${path}:/usr/bin:/bin` }, abort.signal),
      cacheDir,
      sources: [source, next],
      onProgress: (line) => lines.push(line),
    }).catch((error: unknown) => error);
    async function interrupt(): Promise<void> {
      const before = structuredClone([next.asked, lines]);
      abort.abort();
      expect(await result).toBe(abort.signal.reason);
      expect([next.asked, lines]).toEqual(before);
    }
    return { cacheDir, lines, interrupt };
  }

  test('ends a build with its child processes, even if they ignore signals, and leaves no files', async () => {
    const bin = await temporaryFolder();
    const pids = join(bin, 'pids');
    await putScript(
      join(bin, 'go'),
      `[ "$1" = build ] || { printf 'go1.26\\n/go/modules\\n/go/builds\\n'; exit; }
trap '' INT TERM; sleep 300 & echo $$ $! >${pids}.new; mv ${pids}.new ${pids}; wait`,
    );
    const { cacheDir, lines, interrupt } = await start(goSource, bin);
    await expect.poll(() => existsSync(pids), deadline).toBe(true);
    expect(lines.join('\n')).toMatch(
      new RegExp(`building etcd .*${cacheDir}.*/go/modules and /go/builds`, 's'),
    );
    await interrupt();
    const started = (await readFile(pids, 'utf8')).split(' ').map(Number);
    await expect.poll(() => started.filter(isRunning), deadline).toEqual([]);
    expect(await readdir(cacheDir)).toEqual([]);
  }, 60_000);

  test('ends a download that is still receiving data, and leaves no files', async () => {
    const receiving = Promise.withResolvers<void>();
    const release = await releaseSite(sha256(''), ({ method }, response) => {
      if (method === 'HEAD') return void response.end();
      const timer = setInterval(() => response.write('data', () => receiving.resolve()), 20);
      response.on('close', () => clearInterval(timer));
    });
    const { cacheDir, interrupt } = await start(release);
    await receiving.promise;
    await interrupt();
    expect(await readdir(cacheDir)).toEqual([]);
  });

  test("ends the wait for another process, and leaves that process's lock", async () => {
    const cacheDir = await temporaryFolder();
    await putFile(join(cacheDir, `.lock-${defaultVersion}`), `${process.pid} ${hostname()}\n`);
    const { lines, interrupt } = await start(having('release'), '', cacheDir);
    await expect.poll(() => lines.join('\n'), deadline).toContain('waiting for it');
    await interrupt();
    expect(await readdir(cacheDir)).toEqual([`.lock-${defaultVersion}`]);
  });
});
