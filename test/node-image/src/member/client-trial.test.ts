import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectTcp, createServer } from 'node:net';
import { connect } from 'node:tls';
import { Worker } from 'node:worker_threads';
import { beforeAll, expect, test } from 'vitest';
import { proxySourcePorts } from '../../../../contracts/etcd/addresses.ts';
import { realTiming, type Timing } from '../../../../contracts/lib/timing.ts';
import { createPki } from '../../../../lambdas/adapters/pki/x509-pki.ts';
import type { ClientTls } from '../../../../node-image/src/etcd/grpc.ts';
import { ClientTrial } from '../../../../node-image/src/member/client-trial.ts';
import { createLeafKeys } from '../../../../node-image/src/pki/csr.ts';
import { anyPort } from '../../../e2e/support/cloud/any-port.ts';

const ip = '127.75.2.2';
let port: number;
/** Time is frozen. On a busy machine the trial could otherwise mistake a slow client for one that has hung up. */
const timing = { ...realTiming, now: () => new Date(0) };
const pki = createPki({ clock: { now: () => new Date() } });

let certificates: Record<'old' | 'next' | 'other', string>;
let servers: Record<'old' | 'next', ClientTls>;

beforeAll(async () => {
  port = await anyPort();
  const [old, next, other] = await Promise.all(['a', 'b', 'c'].map((name) => pki.createAuthority(name)));
  certificates = { old: old!.certificate, next: next!.certificate, other: other!.certificate };
  const server = async (ca: { certificate: string; key: string }): Promise<ClientTls> => {
    const { keys, csrs } = createLeafKeys('maaaaaaa1');
    const identity = { tenantId: 'acme', memberName: 'maaaaaaa1', ip, dnsName: 'acme.internal' };
    const both = certificates.old + certificates.next;
    const { server: cert } = await pki.signMemberLeaves(ca, identity, csrs, both);
    return { ca: both, cert, key: keys.server };
  };
  servers = { old: await server(old!), next: await server(next!) };
});

/** One attempt of a client from this address; it says something as soon as it has accepted the server. */
const attempt = (localAddress: string, ca: string, localPort = 0): Promise<void> =>
  new Promise((resolve) => {
    const socket = connect({ socket: connectTcp({ host: ip, port, localAddress, localPort }), host: ip, ca });
    socket.on('secureConnect', () => socket.write('PRI * HTTP/2.0')).on('error', () => undefined);
    socket.on('close', () => resolve());
  });

/** Opens a connection without TLS, as a check of the port does. @returns whether it was open */
const touch = (localAddress: string): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connectTcp({ host: ip, port, localAddress });
    socket.on('connect', () => socket.destroy()).on('error', () => undefined);
    socket.on('close', (failed) => resolve(!failed));
  });

async function duringTrial(clients: () => Promise<void>, clock: Timing = timing): Promise<string[]> {
  const over = new AbortController();
  const trial = new ClientTrial({ ip, port, ...servers, timing: clock });
  const refused = trial.run(60_000, over.signal);
  await clients();
  // When this last client is answered, the trial has seen what all earlier clients did.
  await attempt('127.0.0.1', certificates.old + certificates.next);
  over.abort();
  return refused;
}

test('names the clients that accept the old certificate and refuse the next one, and no others', async () => {
  const { old, next, other } = certificates;
  const refused = await duringTrial(async () => {
    for (let round = 1; round <= 3; round += 1) {
      await attempt('127.0.0.11', old);
      await attempt('127.0.0.12', old + next);
      await attempt('127.0.0.13', other);
      await touch('127.0.0.14');
    }
  });
  expect(refused).toEqual(['127.0.0.11']);
});

test("behind a cell's endpoint, no other client hides the one that refuses", async () => {
  const { old, next, other } = certificates;
  // At random, because the ports of an earlier run may still be in TIME_WAIT.
  let localPort = randomInt(proxySourcePorts.first, proxySourcePorts.last - 10);
  const throughProxy = async (address: string, ...cas: string[]) => {
    for (const ca of cas) await attempt(address, ca, localPort++);
  };
  const refused = await duringTrial(async () => {
    await throughProxy('127.0.0.21', old + next, old, old + next);
    await throughProxy('127.0.0.22', old, other);
    await throughProxy('127.0.0.23', old + next, old + next);
  });
  expect(refused).toEqual(['127.0.0.21', '127.0.0.22']);
});

test('a client that connects only once and refuses is named', async () => {
  expect(await duringTrial(() => attempt('127.0.0.11', certificates.old))).toEqual(['127.0.0.11']);
});

test('a client that gave up while the nanny was stalled does not count as one that refuses', async () => {
  const both = certificates.old + certificates.next;
  // In a thread of its own: it connects, begins its handshake and hangs up after 500 ms, whatever this thread does.
  const source = `
    const { workerData, parentPort } = require('node:worker_threads');
    const socket = require('node:tls').connect(workerData);
    socket.on('error', () => {}).on('close', () => parentPort.close());
    socket.on('connect', () => setTimeout(() => socket.destroy(), 500));
    parentPort.postMessage('connecting');`;
  const refused = await duringTrial(async () => {
    while (!(await touch('127.0.0.14'))) await realTiming.sleep(10);
    const options = { host: ip, port, localAddress: '127.0.0.11', ca: both };
    const client = new Worker(source, { eval: true, workerData: options });
    await once(client, 'message');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_500);
    await once(client, 'exit');
    await attempt('127.0.0.11', both);
  }, realTiming);
  expect(refused).toEqual([]);
});

test('an address that hung up once and accepts the next certificate is not named, one that keeps hanging up is', async () => {
  const { old, next } = certificates;
  const refused = await duringTrial(async () => {
    // After a refusal the old certificate is shown, whatever client comes.
    for (const ca of [old, old + next, old + next]) await attempt('127.0.0.11', ca);
    for (const ca of [old, old, old + next, old, old]) await attempt('127.0.0.12', ca);
  });
  expect(refused).toEqual(['127.0.0.12']);
});

test('a client in the middle of its handshake when the trial ends does not count as one that refuses', async () => {
  const refused = await duringTrial(async () => {
    while (!(await touch('127.0.0.14'))) await realTiming.sleep(10);
    const client = connectTcp({ host: ip, port, localAddress: '127.0.0.11' }).on('error', () => undefined);
    await once(client, 'connect');
    // A record of a handshake that announces more than has come so far.
    client.write(Buffer.from([0x16, 0x03, 0x01, 0x02, 0x00, 0x01]));
  });
  expect(refused).toEqual([]);
});

test('a client that hangs up late each time is named: it may depend on the old certificate', async () => {
  let seconds = 0;
  const slow = { ...realTiming, now: () => new Date(1_000 * seconds++) };
  const { old, next } = certificates;
  const refused = await duringTrial(async () => {
    for (let round = 1; round <= 2; round += 1) {
      await attempt('127.0.0.11', old);
      await attempt('127.0.0.12', old);
    }
    await attempt('127.0.0.12', old + next);
  }, slow);
  expect(refused).toEqual(['127.0.0.11']);
});

test('waits until etcd has left the port', async () => {
  const etcd = createServer((socket) => socket.destroy()).listen(port, ip);
  await once(etcd, 'listening');
  const refused = duringTrial(async () => {
    await attempt('127.0.0.11', certificates.old);
    etcd.close();
    await once(etcd, 'close');
    while (!(await touch('127.0.0.14'))) await realTiming.sleep(10);
    await attempt('127.0.0.12', certificates.old);
  });
  expect(await refused).toEqual(['127.0.0.12']);
});
