import { once } from 'node:events';
import * as http2 from 'node:http2';
import { connect as connectTcp, createServer } from 'node:net';
import { type ConnectionOptions, connect } from 'node:tls';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { realTiming } from '../../../../contracts/lib/timing.ts';
import { type NannyLeafRole, nannyLeafRoles } from '../../../../contracts/wire/join.ts';
import { createPki } from '../../../../lambdas/adapters/pki/x509-pki.ts';
import { calls } from '../../../../node-image/src/etcd/messages.ts';
import { WaitingRoom } from '../../../../node-image/src/member/waiting-room.ts';
import { createLeafKeys } from '../../../../node-image/src/pki/csr.ts';
import { type Identity, tlsOf } from '../../../../node-image/src/pki/store.ts';
import { anyPort } from '../../../e2e/support/cloud/any-port.ts';
import { until } from '../support/until.ts';

const [own, other, third] = ['127.75.2.3', '127.75.2.4', '127.75.2.5'];
const dnsName = 'acme.internal';
const quiet = { info() {}, warn() {}, error() {} };
let identity: Identity;
let otherIdentity: Identity;

beforeAll(async () => {
  const pki = createPki({ clock: { now: () => new Date() } });
  const ca = await pki.createAuthority('acme');
  async function identityAt(ip: string): Promise<Identity> {
    const { keys, csrs } = createLeafKeys('maaaaaaa1');
    const member = {
      tenantId: 'acme',
      memberName: 'maaaaaaa1',
      ip,
      dnsName,
      extraNames: ['etcd.example.com'],
    };
    const issued = await pki.signMemberLeaves(ca, member, csrs, ca.certificate);
    const leafOf = (role: NannyLeafRole) => [role, { cert: issued[role], key: keys[role] }];
    return { ca: ca.certificate, leaves: Object.fromEntries(nannyLeafRoles.map(leafOf)) } as Identity;
  }
  [identity, otherIdentity] = [await identityAt(own), await identityAt(other)];
});

/** A waiting room whose clock and DNS the test sets. */
async function scene(addresses = [own, other]) {
  const port = await anyPort();
  const world = { addresses: addresses as string[] | Error | Promise<string[]>, nowMs: 0, lookups: 0 };
  const timing = { ...realTiming, now: () => new Date(world.nowMs), sleep: () => realTiming.sleep(5) };
  async function addressesOf(name: string): Promise<string[]> {
    world.lookups += 1;
    if (world.addresses instanceof Error) throw world.addresses;
    return name === dnsName ? await world.addresses : [];
  }
  const room = new WaitingRoom({ ip: own, port, log: quiet, timing, addressesOf }, () => identity);
  onTestFinished(() => room.stop());

  /** Waits until the room has acted on the world as it is now. */
  async function settle(): Promise<void> {
    const before = world.lookups;
    await until('two more checks', () => world.lookups > before + 2);
  }
  const isRefused = () =>
    new Promise<boolean>((resolve) => {
      const socket = connectTcp({ host: own, port }, () => socket.destroy());
      socket.on('error', () => undefined).on('close', resolve);
    });
  /** Connects as gRPC does. */
  async function wait() {
    const session = http2.connect(`https://${own}:${port}`, { ca: identity.ca, servername: dnsName });
    onTestFinished(() => session.destroy());
    const client = { session, goAway: undefined as object | undefined };
    session.on('goaway', (code, lastStream) => {
      client.goAway = { code, lastStream };
    });
    await Promise.all([once(session, 'remoteSettings'), once(session, 'localSettings')]);
    return client;
  }
  /** Answers `Maintenance.Status` at the other address. */
  async function serveAtOther(): Promise<void> {
    const server = http2.createSecureServer(tlsOf(otherIdentity, 'server'), (_request, response) => {
      const status = calls.status.response.encode({ header: {} } as never);
      response.addTrailers({ 'grpc-status': '0' });
      response.end(Buffer.concat([Buffer.from([0, 0, 0, 0, status.length]), status]));
    });
    onTestFinished(() => void server.close());
    await once(server.listen(port, other), 'listening');
  }
  return { port, world, room, settle, isRefused, wait, serveAtOther };
}

async function opened(addresses?: string[]) {
  const made = await scene(addresses);
  made.room.start();
  await made.settle();
  return made;
}

const released = (client: { goAway: object | undefined }) => until('GOAWAY', () => client.goAway);

test('a gRPC client connects but may start no call, and is sent back to DNS after 8 s with no call processed', async () => {
  const { world, settle, wait } = await opened();
  const client = await wait();
  expect(client.session.remoteSettings.maxConcurrentStreams).toBe(0);
  world.nowMs = 7_999;
  await settle();
  expect(client.goAway).toBeUndefined();
  world.nowMs = 8_000;
  expect(await released(client)).toEqual({ code: 0, lastStream: 0 });
  await wait();
});

test.each<[string, ConnectionOptions]>([
  ['an HTTP/1.1 client', { servername: dnsName, ALPNProtocols: ['http/1.1'] }],
  ['an HTTP client that prefers HTTP/2', { servername: dnsName, ALPNProtocols: ['h2', 'http/1.1'] }],
  ['a client without ALPN', { servername: dnsName }],
  ['a probe, or a client that lists addresses', { ALPNProtocols: ['h2'] }],
])('%s is disconnected at once, and receives nothing', async (_name, options) => {
  const { port } = await opened();
  const received: Buffer[] = [];
  const socket = connect({ host: own, port, ca: identity.ca, ...options });
  socket.on('data', (data: Buffer) => received.push(data)).on('error', () => undefined);
  await new Promise((resolve) => socket.on('close', resolve));
  expect(received).toEqual([]);
});

test('connections are refused, as by a stopped member, while another member answers', async () => {
  const { room, settle, isRefused, serveAtOther } = await scene();
  await serveAtOther();
  room.start();
  await settle();
  expect(await isRefused()).toBe(true);
});

test('clients are released and the port closes when another member begins to answer', async () => {
  const { isRefused, wait, serveAtOther } = await opened();
  const client = await wait();
  await serveAtOther();
  await released(client);
  expect(await isRefused()).toBe(true);
});

test('clients are released when the name gets an address, even one that the nanny cannot reach', async () => {
  const { world, wait } = await opened();
  const client = await wait();
  world.addresses = [own, other, third];
  await released(client);
});

test.each([
  ['the name has no records', []],
  ['the lookup fails', new Error('EAI_AGAIN')],
  ['the lookup hangs', new Promise<string[]>(() => undefined)],
])('clients are released and the port closes if %s', async (_name, addresses) => {
  const { world, isRefused, wait } = await opened();
  const client = await wait();
  world.addresses = addresses;
  await released(client);
  expect(await isRefused()).toBe(true);
});

test('a member that has lost its DNS record keeps its clients for up to 100 s', async () => {
  const { world, settle, wait } = await opened();
  const client = await wait();
  world.addresses = [other];
  await settle();
  world.nowMs = 99_000;
  await settle();
  expect(client.goAway).toBeUndefined();
  world.nowMs = 100_000;
  await released(client);
});

test('etcd can listen as soon as the room has stopped', async () => {
  const { port, room, wait } = await opened();
  const client = await wait();
  room.stop();
  const etcd = createServer().listen(port, own);
  onTestFinished(() => void etcd.close());
  await once(etcd, 'listening');
  await released(client);
});

test('a port that is in use does not end the nanny', async () => {
  const { port, room, settle } = await scene();
  const unknown = createServer().listen(port, own);
  onTestFinished(() => void unknown.close());
  await once(unknown, 'listening');
  room.start();
  await expect(settle()).resolves.toBeUndefined();
});

test('a stopping task ends at once if the room was never started, and after 2 s if no client comes', async () => {
  const { world, room, settle } = await scene();
  await room.awaitLastClient(new Date(0));
  room.start();
  await settle();
  world.nowMs = 2_000;
  await expect(room.awaitLastClient(new Date(0))).resolves.toBeUndefined();
});

test.each(['another member answers', 'ECS would soon kill it'])(
  'a stopping task stays for its clients until %s',
  async (end) => {
    const { world, room, settle, wait, serveAtOther } = await opened();
    await wait();
    await settle();
    let hasEnded = false;
    const ending = room.awaitLastClient(new Date(-95_000)).then(() => {
      hasEnded = true;
    });
    world.nowMs = 4_999;
    await settle();
    expect(hasEnded).toBe(false);
    if (end === 'another member answers') await serveAtOther();
    else world.nowMs = 5_000;
    await ending;
  },
);
