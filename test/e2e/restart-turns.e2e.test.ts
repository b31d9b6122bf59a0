import { randomBytes } from 'node:crypto';
import { once, setMaxListeners } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { GrpcConnection } from '../../node-image/src/etcd/grpc.ts';
import { streams } from '../../node-image/src/etcd/messages.ts';
import { issueCredentials } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { processesOf, workingOn } from './support/cloud/processes.ts';
import { until } from './support/cloud/until.ts';

const tenantId = 'acme';
const stopping = new AbortController();
setMaxListeners(0, stopping.signal);
let cloud: TestCloud;
let members: { name: string; url: string }[];
let tls: { ca: string; cert: string; key: string };

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId);
  members = (await cloud.tenant(tenantId)).members.map(({ name, clientUrl }) => ({ name, url: clientUrl! }));
  const issued = await issueCredentials(cloud, tenantId);
  tls = { ca: issued.caBundle, cert: issued.certificate, key: issued.privateKey };
});
afterAll(async () => {
  stopping.abort();
  await cloud?.dispose();
});

async function repeat(action: () => Promise<unknown>, pauseMs: number): Promise<void> {
  while (!stopping.signal.aborted) await Promise.all([action().catch(() => undefined), sleep(pauseMs)]);
}

/** A client with 100 watches of quiet keys. When its member goes away, it moves them to the next one. */
function keepWatching(firstTurn: number): Promise<void> {
  let turn = firstTurn;
  return repeat(async () => {
    const connection = new GrpcConnection(members[turn++ % members.length]!.url, tls);
    const watch = async (_: unknown, n: number) => {
      const request = streams.watch.request.encode({ create: { key: Buffer.from(`quiet/${n}`) } });
      await Array.fromAsync(connection.stream(streams.watch.path, request, 600_000, stopping));
    };
    await Promise.all(Array.from({ length: 100 }, watch)).finally(() => connection.close());
  }, 1_000);
}

/** Writes about 6 MB a second. */
async function keepWriting(): Promise<void> {
  const clients = members.map(({ url }) => new EtcdClient(url, tls));
  const put = { key: Buffer.from('large'), value: randomBytes(1_400 * 1024) };
  let turn = 0;
  const writer = () => repeat(() => clients[turn++ % clients.length]!.call('put', put), 1_000);
  await Promise.all(Array.from({ length: 4 }, writer));
  for (const client of clients) client.close();
}

async function refusesClients(url: string): Promise<boolean> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  return await once(socket, 'connect')
    .then(
      () => false,
      () => true,
    )
    .finally(() => socket.destroy());
}

/** The members whose etcd runs with a short log. */
const shortened = (): string[] =>
  workingOn(cloud.stateDir)
    .filter(({ command }) => command[0]?.endsWith('/etcd'))
    .filter(({ command }) => command.some((flag) => flag.endsWith('catchup-entries=198')))
    .flatMap(({ command }) => members.find(({ name }) => command.includes(`--name=${name}`))?.name ?? []);

/** Stalls the nannies, as a lack of CPU does. Afterwards they all make their next decision at the same moment. */
async function stallNannies(names: readonly string[]): Promise<void> {
  const pids = names.map((name) => processesOf(cloud.stateDir, name).nanny.pid);
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  await sleep(6_000);
  for (const pid of pids) process.kill(pid, 'SIGCONT');
}

test('under large writes and 5,000 watchers, the members restart for their Raft logs one at a time', async () => {
  const downTogether = new Set<string>();
  const load = Promise.all([
    ...Array.from({ length: 50 }, (_, n) => keepWatching(n)),
    keepWriting(),
    repeat(async () => {
      const isDown = await Promise.all(members.map(({ url }) => refusesClients(url)));
      const down = members.filter((_, n) => isDown[n]).map(({ name }) => name);
      if (down.length > 1) downTogether.add(down.join(' and '));
    }, 100),
  ]);
  const first = await until('a member to restart', () => shortened()[0], { deadlineMs: 120_000 });
  await stallNannies(members.map(({ name }) => name).filter((name) => name !== first));
  await until(
    'every member to serve with a short log',
    async () =>
      shortened().length === members.length &&
      !(await Promise.all(members.map(({ url }) => refusesClients(url)))).includes(true),
    { deadlineMs: 180_000 },
  );
  stopping.abort();
  await load;
  expect([...downTogether]).toEqual([]);
}, 300_000);
