import { chmod } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { versionsInState } from '../../../contracts/etcd/versions.ts';
import { systemMachine } from '../../../node-image/binaries/machine.ts';
import { findOutdated, formatOutdated } from '../../../node-image/binaries/outdated.ts';
import { upstreamReleases } from '../../../node-image/binaries/upstream.ts';
import { fakeMachine, putFile, temporaryFolder } from './fake-machine.ts';

const goList = (versions: readonly string[]) =>
  ['go.etcd.io/etcd/server/v3', ...versions.map((version) => `v${version}`)].join(' ');

describe('findOutdated', () => {
  const supported = ['3.6.9', '3.6.4', '3.7.0'];

  test('ignores older patch releases and older minors', () => {
    const report = findOutdated(supported, ['3.5.40', '3.6.5', '3.6.9', '3.7.0']);
    expect(report).toEqual({ stale: false, patches: [], minors: [] });
    expect(formatOutdated(report)).toBe('The supported etcd versions are up to date.');
  });

  test('lists the newer patch releases of each supported minor in numeric order', () => {
    const report = findOutdated(supported, ['3.7.3', '3.6.100', '3.6.10', '3.6.8']);
    expect(report).toEqual({
      stale: true,
      patches: [
        { minor: '3.6', current: '3.6.9', newer: ['3.6.10', '3.6.100'] },
        { minor: '3.7', current: '3.7.0', newer: ['3.7.3'] },
      ],
      minors: [],
    });
    expect(formatOutdated(report)).toContain('etcd 3.6: 3.6.9 is outdated; newer: 3.6.10, 3.6.100\n');
  });

  test('lists each newer minor with its latest release', () => {
    const report = findOutdated(supported, ['3.10.0', '3.8.2', '3.8.0', '3.7.0']);
    expect(report).toEqual({
      stale: true,
      patches: [],
      minors: [
        { minor: '3.8', latest: '3.8.2' },
        { minor: '3.10', latest: '3.10.0' },
      ],
    });
    expect(formatOutdated(report)).toContain('etcd 3.8: new minor version; latest: 3.8.2\n');
  });
});

describe('upstreamReleases', () => {
  const listing = (...versions: string[]) =>
    fakeMachine({ commands: { go: async () => ({ stdout: Buffer.from(`${goList(versions)}\n`) }) } });

  test('omits pre-releases', async () => {
    const machine = listing('3.6.0-rc.1', '3.6.0', '3.6.1', '3.7.0-alpha.0');
    expect(await upstreamReleases(machine, ['3.6.0'])).toEqual(['3.6.0', '3.6.1']);
  });

  test('rejects a list that is empty or lacks a supported minor', async () => {
    await expect(upstreamReleases(listing(), ['3.6.0'])).rejects.toThrow(/no release .* for 3\.6\./);
    await expect(upstreamReleases(listing('3.6.0'), ['3.6.0', '3.7.0'])).rejects.toThrow(/for 3\.7\./);
  });

  test('asks for Go if it is not installed', async () => {
    await expect(upstreamReleases(fakeMachine(), ['3.6.0'])).rejects.toThrow('Install Go');
  });
});

describe('npm run etcd -- --outdated', () => {
  const main = fileURLToPath(new URL('../../../node-image/binaries/main.ts', import.meta.url));
  const supported = versionsInState('supported');

  /** Runs the command with a PATH that holds only a fake `go`. */
  async function run(goScript: string, ...flags: string[]) {
    const bin = await temporaryFolder();
    await putFile(join(bin, 'go'), `#!/bin/sh\n${goScript}\n`);
    await chmod(join(bin, 'go'), 0o755);
    const result = await systemMachine({ PATH: bin }).exec(process.execPath, [main, '--outdated', ...flags]);
    return { ...result, stdout: result.stdout.toString('utf8') };
  }

  test('exits with 0 when the versions are up to date', async () => {
    const { code, stdout } = await run(`echo ${goList(supported)}`);
    expect([code, stdout]).toEqual([0, 'The supported etcd versions are up to date.\n']);
  });

  test('exits with 1 when a newer release exists, and prints only JSON with --json', async () => {
    const { code, stdout } = await run(`echo ${goList([...supported, '3.99.0'])}`, '--json');
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toEqual({
      stale: true,
      patches: [],
      minors: [{ minor: '3.99', latest: '3.99.0' }],
    });
  });

  test("exits with 3 and shows Go's error when the releases cannot be listed", async () => {
    const { code, stdout, stderr } = await run('echo "go: connection refused" >&2; exit 1');
    expect([code, stdout]).toEqual([3, '']);
    expect(stderr).toContain("Cannot list etcd's releases: go: connection refused");
  });

  test('cannot be combined with another mode', async () => {
    expect((await run('exit 1', '--all')).code).toBe(2);
  });
});
