import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findDockerMachine, findRuncMachine } from '../../local/runtime/container-machine.ts';
import { nodeImageUri } from '../../local/runtime/node-image.ts';
import {
  createContainerRuntime,
  type VolumeOwner,
} from '../../local/services/ecs/containers/container-runtime.ts';
import { unpackedImageFolder } from '../../local/services/ecs/runc/unpacked-image.ts';
import type { ContainerSpec, RunningContainer } from '../../local/services/ecs/runtime.ts';
import { systemMachine } from '../../node-image/binaries/machine.ts';
import { repoDir } from './support/cloud/cloud.ts';
import { runtime as runtimeName } from './support/cloud/runtime.ts';
import { until } from './support/cloud/until.ts';

/** A container runtime on runc or a real Docker engine, without a control plane, seen from inside and outside. */
const port = 4699;
const folder = mkdtempSync(join(tmpdir(), 'nanny-container-runtime-'));
const servers: Server[] = [];
/** Answers with the address of the caller. With `?to=` it calls that URL instead and answers with what it got. */
const app = `
const { readFileSync, writeFileSync } = require('fs');
require('http').createServer(async (request, answer) => {
  const to = new URL(request.url, 'http://x').searchParams.get('to');
  if (!to) return answer.end(request.socket.remoteAddress);
  try { answer.end(await (await fetch(to, { signal: AbortSignal.timeout(3000) })).text()); }
  catch (error) { answer.end('failed'); }
}).listen(2379, process.env.IP, () => console.log('memory', readFileSync(
  require('fs').existsSync('/sys/fs/cgroup/memory.max') ? '/sys/fs/cgroup/memory.max' : '/sys/fs/cgroup/memory/memory.limit_in_bytes', 'utf8').trim()));
writeFileSync('/var/lib/etcd/file', 'kept');
try { writeFileSync('/opt/file', ''); } catch (error) { console.log(error.code); }
process.on('SIGTERM', () => { if (!process.env.DEAF) process.exit(7); });
`;

const machine = await (runtimeName === 'docker'
  ? findDockerMachine()
  : findRuncMachine(unpackedImageFolder(repoDir), systemMachine({ PATH: `${process.env.PATH}:/usr/sbin` })));
const newRuntime = (volumeOwner: VolumeOwner = 'user') =>
  createContainerRuntime(machine.engineFor({ stateDir: folder, vpcCidr: '10.19.0.0/16', log: console.log }), {
    volumeOwner,
    endpointUrl: `http://127.0.0.1:${port}`,
    onGateway: (address) =>
      new Promise((resolve, reject) => {
        const server = createServer((request, answer) => answer.end(request.socket.remoteAddress));
        servers.push(server.on('error', reject).listen(port, address, resolve));
      }),
    log: () => undefined,
  });
const runtime = newRuntime();

const zones = {
  a: { zone: 'zone-a', subnetCidr: '10.19.0.0/18', ip: '10.19.0.4', gateway: '10.19.0.1' },
  b: { zone: 'zone-b', subnetCidr: '10.19.64.0/18', ip: '10.19.64.4', gateway: '10.19.64.1' },
  c: { zone: 'zone-b', subnetCidr: '10.19.64.0/18', ip: '10.19.64.5', gateway: '10.19.64.1' },
} as const;
type Where = keyof typeof zones;

const user = '10001:10001';
const hardened = { user, readonlyRootFilesystem: true, initProcess: true, dropCapabilities: ['ALL'] };

async function start(
  where: Where,
  environment: Record<string, string> = {},
  more: Partial<ContainerSpec> = {},
  volumeOwner: VolumeOwner = 'user',
): Promise<RunningContainer> {
  const directory = join(folder, where);
  const volume = join(directory, 'volume');
  mkdirSync(volume, { recursive: true });
  await newRuntime(volumeOwner).attachVolume!(volume, user);
  return runtime.start({
    name: `nanny-e2e-${where}-${process.pid}`,
    image: nodeImageUri,
    entryPoint: ['node', '-e', app],
    environment: { IP: zones[where].ip, ...environment },
    mounts: [{ containerPath: '/var/lib/etcd', directory: volume }],
    directory,
    logFile: join(directory, 'log'),
    network: zones[where],
    cpuUnits: 512,
    memoryMiB: 256,
    linux: hardened,
    marker: where,
    ...more,
  });
}

const url = (where: Where) => `http://${zones[where].ip}:2379/`;
const ask = async (address: string, timeoutMs = 10_000): Promise<string> => {
  try {
    return await (await fetch(address, { signal: AbortSignal.timeout(timeoutMs) })).text();
  } catch {
    return 'failed';
  }
};
const through = (where: Where, to: string) => ask(`${url(where)}?to=${to}`);
const answers = (where: Where) =>
  until(`${where} to answer`, async () => (await ask(url(where), 2_000)) !== 'failed', {
    deadlineMs: 240_000,
  });

let a: RunningContainer;
let b: RunningContainer;
beforeAll(async () => {
  await runtime.open!();
  [a, b] = await Promise.all([start('a'), start('b', { DEAF: '1' })]);
  await Promise.all([answers('a'), answers('b')]);
});
afterAll(async () => {
  // A runtime that opens also removes what a failed test has left.
  await newRuntime().open!();
  await runtime.close!();
  for (const server of servers) server.close();
  rmSync(folder, { recursive: true, force: true });
});

test('containers in two zones reach each other, and a program on the host, from their own addresses', async () => {
  expect(await through('a', url('b'))).toBe(zones.a.ip);
  expect(await through('b', url('a'))).toBe(zones.b.ip);
  expect(await through('b', `http://${zones.b.gateway}:${port}/`)).toBe(zones.b.ip);
  expect(await ask(url('a'))).toBe(zones.a.gateway);
});

test('a container has its memory limit, a read-only root, and a volume that its user owns', () => {
  const log = readFileSync(join(folder, 'a', 'log'), 'utf8');
  expect(log).toContain(`memory ${256 * 1024 * 1024}`);
  expect(log).toContain('EROFS');
  expect(statSync(join(folder, 'a', 'volume', 'file')).uid).toBe(10001);
});

/** Runs a script to its end, and returns what it printed. */
async function printed(script: string, more: Partial<ContainerSpec> = {}, volumeOwner?: VolumeOwner) {
  rmSync(join(folder, 'c'), { recursive: true, force: true });
  const entryPoint = ['node', '-e', `try { ${script} } catch (error) { console.log(error.code) }`];
  await (await start('c', {}, { entryPoint, ...more }, volumeOwner)).exited;
  return readFileSync(join(folder, 'c', 'log'), 'utf8').trim();
}

test('the user cannot write to a volume that belongs to root', async () => {
  expect(await printed("fs.writeFileSync('/var/lib/etcd/file', '')", {}, 'root')).toBe('EACCES');
});

test('root has only the capabilities that are not dropped', async () => {
  const chown = "fs.chownSync('/var/lib/etcd', 1, 1); console.log('done')";
  const dropping = (...dropCapabilities: string[]) => ({
    linux: { ...hardened, user: '0:0', dropCapabilities },
  });
  expect(await printed(chown, dropping('KILL'))).toBe('done');
  expect(await printed(chown, dropping('CHOWN'))).toBe('EPERM');
});

test('the image names its user, and its C library resolves host names', async () => {
  const script =
    "dns.lookup('localhost', 4, (error, ip) => console.log(os.userInfo().username, error?.code ?? ip))";
  expect(await printed(script)).toBe('nanny 127.0.0.1');
});

test('a container whose entry point does not exist fails to start, and its address is free again', async () => {
  const missing = { entryPoint: ['/bin/missing'], linux: { ...hardened, initProcess: false } };
  await expect(start('c', {}, missing)).rejects.toThrow(/^CannotStartContainerError: .*\/bin\/missing/);
  expect(await printed("console.log('up')")).toBe('up');
});

test('a health check runs as the user of the container, and fails by its exit code or its timeout', async () => {
  expect(await a.exec!(['node', '-e', 'process.exit(process.getuid() - 10001)'], 60_000)).toBe(true);
  expect(await a.exec!(['/bin/sh', '-c', 'exit 1'], 60_000)).toBe(false);
  expect(await b.exec!(['sleep', '600'], 100)).toBe(false);
});

test('an isolated container keeps running but is unreachable, and has the same address after it is reconnected', async () => {
  const before = [...a.processes()];
  await a.cut();
  expect(await through('b', url('a'))).toBe('failed');
  expect(a.processes()).toEqual(before);
  await a.reconnect();
  await answers('a');
  expect(await through('b', url('a'))).toBe(zones.b.ip);
});

test('a paused member is silent until it is resumed', async () => {
  a.signal('SIGSTOP', 'all');
  await until('silence', async () => (await ask(url('a'), 1_000)) === 'failed');
  a.signal('SIGCONT', 'all');
  await answers('a');
});

test('a container exits on SIGTERM with its own exit code, and is killed at the stop timeout', async () => {
  await a.stop(120_000);
  expect(await a.exited).toEqual({ exitCode: 7 });
  await b.stop(500);
  expect(await b.exited).toEqual({ exitCode: 137 });
});

test('a container that is started again has its old address, and a kill is reported', async () => {
  a = await start('a');
  await answers('a');
  a.signal('SIGKILL', 'main');
  expect(await a.exited).toEqual({ exitCode: 137 });
});

test('the next cloud removes the leftovers of a killed cloud when it opens', async () => {
  a = await start('a');
  const next = newRuntime();
  await next.open!();
  expect(await next.reap(a.identity, {} as never)).toBe(true);
  await a.exited;
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list!.map(({ address }) => address));
  expect(addresses).not.toContain(zones.a.gateway);
});
