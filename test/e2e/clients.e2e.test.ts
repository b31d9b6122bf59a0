/**
 * Six client libraries go through maintenance and failures on one tenant, each with its recipe and with its defaults, by
 * certificate and by password. The recipes are judged, and the defaults only recorded: docs/reference/client-libraries.md.
 */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Etcd3 } from 'etcd3';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { type RecipeName, recipes } from '../../cli/programs/recipes.ts';
import { clientUrl, ports, withPort } from '../../contracts/etcd/addresses.ts';
import { addressesOf, type BusyKey, startBusyKey } from './support/client-table/busy-key.ts';
import { events, type Scene } from './support/client-table/events.ts';
import { libraries, libraryNames, obstacleTo, versionOf } from './support/client-table/libraries.ts';
import { type NameServer, startNameServer } from './support/client-table/name-server.ts';
import { allStarted, leaseKeyOf, leaseOf, stoppedActivities } from './support/client-table/observe.ts';
import { cellOf } from './support/client-table/page.ts';
import { type Client, Program } from './support/client-table/programs.ts';
import {
  type EventName,
  type EventResult,
  eventNames,
  type Login,
  longestGap,
  type Outcome,
  type Results,
  resultsFile,
  type Style,
  skipped,
  styles,
} from './support/client-table/results.ts';
import { etcd3Client } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { createOnOlder, offered } from './support/cloud/offered.ts';
import { betweenBackups } from './support/cloud/proving.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { thisMachine } from './support/recovery-times/row.ts';
import { addTenUsers } from './support/scenarios/tenant-users.ts';

/** CI has time for the recipes that need no slow build, and for the events that end connections without warning. */
const inCi = {
  libraries: ['go', 'node'],
  styles: ['recipe'],
  events: ['silent leader', 'recovery'],
} as const;
const chosen = isThorough ? { libraries: libraryNames, styles, events: eventNames } : inCi;

const tenantId = betweenBackups('many');
const account = { user: 'app', prefix: 'app/' };
const folder = mkdtempSync(join(tmpdir(), 'nanny-clients-'));
const commands = new Map<RecipeName, string[]>();
const obstacles = new Map<RecipeName, string>();
const programs: Program[] = [];
const measured: Results['events'] = {};
/** Clients with their defaults that the last event has stopped. */
let casualties: Client[] = [];
let cloud: TestCloud;
let dnsName: string;
let nameServer: NameServer;
let busyKey: BusyKey;

beforeAll(async () => {
  for (const name of chosen.libraries) {
    const obstacle = await obstacleTo(libraries[name]);
    if (obstacle === undefined) commands.set(name, await libraries[name].build());
    else obstacles.set(name, obstacle);
  }
  cloud = await testCloud();
  await createOnOlder(cloud, tenantId, {
    version: (await offered(cloud, '3.6')).at(isThorough ? -1 : 0)!,
    recovery: 'auto',
    quorumLossConfirmSeconds: 10,
    // Longer than the 30 s for which the JVM and gRPC keep addresses, as the default is.
    clientRefreshSeconds: isThorough ? 35 : 0,
  });
  // Without a common name, the certificate cannot stand in for a token that the client has failed to send.
  for (const [login, ...flags] of [['certificate'], ['password', '--no-common-name']]) {
    const out = ['--out', join(folder, login!), '--json'];
    const { stdout } = await cloud.cli(
      'connect',
      tenantId,
      '--user',
      account.user,
      '--prefix',
      account.prefix,
      ...flags,
      ...out,
    );
    dnsName = JSON.parse(stdout).dnsName;
  }
  nameServer = await startNameServer(cloud, folder);
  busyKey = await startBusyKey(cloud, tenantId, dnsName);
}, 1_200_000);
afterEach(({ task }) => (task.result?.state === 'fail' ? printTimelines(cloud, [tenantId]) : undefined));
afterAll(async () => {
  await Promise.all(programs.map((program) => program.stop()));
  await busyKey?.stop();
  nameServer?.close();
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

async function asRoot<T>(work: (etcd: Etcd3) => Promise<T>): Promise<T> {
  const etcd = await etcd3Client(cloud, tenantId);
  return work(etcd).finally(() => etcd.close());
}

function started(library: RecipeName, style: Style, logins: readonly Login[]): Program {
  const given = {
    certificate: [join(folder, 'certificate'), '', ''],
    password: [
      join(folder, 'password'),
      account.user,
      readFileSync(join(folder, 'password/password'), 'utf8').trim(),
    ],
  } as const;
  const program = new Program(library, style, commands.get(library)!, {
    endpoint: withPort(clientUrl(dnsName), recipes[library].usesHttp ? ports.http : ports.client),
    logins: Object.fromEntries(logins.map((login) => [login, given[login]])),
    launch: nameServer.launch,
  });
  program.start();
  return program;
}

test.for(libraryNames)('%s is built with its recipe', (name, { skip }) => {
  skip(!chosen.libraries.some((each) => each === name), 'not run: CI runs two libraries');
  skip(obstacles.has(name), `not run: ${obstacles.get(name)}`);
  expect(commands.get(name)).toBeDefined();
});

test('with the files of nanny connect, every client writes, watches and holds a lease', async () => {
  for (const library of commands.keys()) {
    // etcd's gateway then refuses a certificate that names a user.
    const logins = recipes[library].usesHttp
      ? (['password'] as const)
      : (['certificate', 'password'] as const);
    for (const style of chosen.styles) programs.push(started(library, style, logins));
  }
  await asRoot((etcd) => allStarted(etcd, programs));
});

test('every recipe keeps working while ten users are added', async () => {
  const clients = programs.flatMap((program) => program.clients).filter(({ style }) => style === 'recipe');
  const leases = () => asRoot((etcd) => Promise.all(clients.map((client) => leaseOf(etcd, client))));
  const [begin, before] = [Date.now(), await leases()];
  await addTenUsers(cloud, tenantId);
  const stopped = await asRoot((etcd) => stoppedActivities(etcd, clients, busyKey.wrote.length));
  expect([...stopped].filter(([, { length }]) => length > 0).map(([{ name }]) => name)).toEqual([]);
  expect(await leases()).toEqual(before);
  await asRoot((etcd) => Promise.all(clients.map((client) => expectNothingLost(etcd, client, begin))));
});

/** So that each event finds working clients. A recipe's process is never restarted. */
async function restartCasualties(etcd: Etcd3): Promise<void> {
  const broken = programs.filter(({ clients }) => clients.some((client) => casualties.includes(client)));
  for (const program of broken) {
    await program.stop();
    for (const client of program.clients) await etcd.delete().key(leaseKeyOf(client));
    program.start();
  }
  await allStarted(etcd, broken);
}

/** Takes all clients through an event. @returns also when it began */
async function measure(name: EventName, scene: Scene): Promise<EventResult & { readonly begin: number }> {
  const clients = programs.flatMap((program) => program.clients);
  const leases = () => asRoot((etcd) => Promise.all(clients.map((client) => leaseOf(etcd, client))));
  await asRoot(restartCasualties);
  await events[name].prepare?.(scene);
  const leasesBefore = await leases();
  const begin = Date.now();
  await events[name].cause(scene);
  const stopped = await asRoot((etcd) => stoppedActivities(etcd, clients, busyKey.wrote.length));
  const end = Date.now();
  const leasesAfter = await leases();
  const pause = longestGap(busyKey.wrote, begin, end);
  casualties = clients.filter((client) => client.style === 'defaults' && stopped.get(client)!.length > 0);
  const outcomes = clients.map((client, index): Outcome => {
    const { library, style, login, wrote, busy, errors } = client;
    const next = wrote.find(({ at }) => at >= pause.end);
    return {
      library,
      style,
      login,
      stopped: stopped.get(client)!,
      stallMs: Math.max(longestGap(wrote, begin, end).ms, longestGap(busy, begin, end).ms),
      afterClusterMs: next && next.at - pause.end,
      lostLease: leasesAfter[index] !== leasesBefore[index],
      lastError: errors.findLast(({ at }) => at > begin)?.text.slice(0, 200),
    };
  });
  return { begin, clusterPauseMs: pause.ms, outcomes };
}

async function record(name: EventName, { clusterPauseMs, outcomes }: EventResult): Promise<void> {
  const line = (each: Outcome) =>
    `${each.library} ${each.style} ${each.login}: ${cellOf(each)} | ${each.lastError ?? 'no error'}`;
  console.log([`${name}: the cluster paused for ${clusterPauseMs} ms`, ...outcomes.map(line)].join('\n'));
  if (!isThorough) return;
  measured[name] = { clusterPauseMs, outcomes };
  const titleOf = (library: RecipeName) => `${libraries[library].title} ${versionOf(libraries[library])}`;
  const results: Results = {
    at: new Date().toISOString(),
    machine: thisMachine(),
    etcd: (await offered(cloud, '3.6')).toReversed().join(', patched to '),
    libraries: Object.fromEntries([...commands.keys()].map((library) => [library, titleOf(library)])),
    events: measured,
  };
  writeFileSync(resultsFile, JSON.stringify(results, undefined, 2));
}

async function expectNothingLost(etcd: Etcd3, client: Client, since: number): Promise<void> {
  const written = client.wrote.map(({ value }) => `app/${client.name}/${value}`);
  const stored = new Set(await etcd.getAll().prefix(`app/${client.name}/`).keys());
  const lost = {
    writes: written.filter((key) => !stored.has(key)),
    events: skipped(client.busy.filter(({ at }) => at > since)),
  };
  expect.soft(lost, `what ${client.name} has lost`).toEqual({ writes: [], events: [] });
}

test('every program is connected to the first address, which is about to fall silent', () => {
  // Without a port, because HTTP has its own.
  const peer = addressesOf(cloud, dnsName)[0]!;
  const sockets = execFileSync('ss', ['-Htnp', 'state', 'established', 'dst', peer], { encoding: 'utf8' });
  const elsewhere = programs.filter(({ pid }) => !sockets.includes(`pid=${pid},`));
  expect(elsewhere.map(({ clients }) => clients[0]!.name)).toEqual([]);
});

test.for(chosen.events)(
  'every recipe comes through a %s without a restart',
  { timeout: 600_000 },
  async (name, { onTestFinished }) => {
    const firstAddress = addressesOf(cloud, dnsName)[0]!;
    const afterwards: Scene['afterwards'] = (undo) => onTestFinished(async () => void (await undo()));
    const { begin, ...result } = await measure(name, { cloud, tenantId, firstAddress, afterwards });
    await record(name, result);

    const withRecipe = programs.filter(({ clients }) => clients[0]!.style === 'recipe');
    const outcomes = result.outcomes.filter(({ style }) => style === 'recipe');
    expect.soft(withRecipe.flatMap(({ crash }) => crash ?? [])).toEqual([]);
    expect(outcomes.length).toBeGreaterThan(0);
    expect.soft(outcomes.filter(({ stopped }) => stopped.length > 0)).toEqual([]);
    if (events[name].replacesCluster) return;
    expect.soft(outcomes.filter(({ lostLease }) => lostLease)).toEqual([]);
    const clients = withRecipe.flatMap((program) => program.clients);
    await asRoot((etcd) => Promise.all(clients.map((client) => expectNothingLost(etcd, client, begin))));
  },
);
