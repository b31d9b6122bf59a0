/** What the suites `clients` and `clients-silent` share: starting the programs, and taking them through an event. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Etcd3 } from 'etcd3';
import { type RecipeName, recipes } from '../../../../cli/programs/recipes.ts';
import { clientUrl, ports, withPort } from '../../../../contracts/etcd/addresses.ts';
import { etcd3Client } from '../cloud/clients.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { isThorough } from '../cloud/runtime.ts';
import { thisMachine } from '../recovery-times/machine.ts';
import type { BusyKey } from './busy-key.ts';
import { libraries, obstacleTo, versionOf } from './libraries.ts';
import { allStarted, leaseKeyOf, leaseOf, stoppedActivities } from './observe.ts';
import { cellOf } from './page.ts';
import { type Client, Program, type Setting } from './programs.ts';
import {
  type Column,
  type ColumnName,
  type EventResult,
  longestGap,
  type Outcome,
  resultsFileOf,
  type Style,
} from './results.ts';

export interface Tenant {
  readonly cloud: TestCloud;
  readonly tenantId: string;
}

export interface Access {
  readonly dnsName: string;
  readonly logins: Required<Setting['logins']>;
}

export async function asRoot<T>({ cloud, tenantId }: Tenant, work: (etcd: Etcd3) => Promise<T>): Promise<T> {
  const etcd = await etcd3Client(cloud, tenantId);
  return work(etcd).finally(() => etcd.close());
}

export async function buildLibraries(names: readonly RecipeName[]) {
  const commands = new Map<RecipeName, string[]>();
  const obstacles = new Map<RecipeName, string>();
  for (const name of names) {
    const obstacle = await obstacleTo(libraries[name]);
    if (obstacle === undefined) commands.set(name, await libraries[name].build());
    else obstacles.set(name, obstacle);
  }
  return { commands, obstacles };
}

/** Runs `nanny connect` for both kinds of login. */
export async function connectBothWays({ cloud, tenantId }: Tenant, folder: string): Promise<Access> {
  const [user, byCertificate, byPassword] = ['app', join(folder, 'certificate'), join(folder, 'password')];
  const connect = ['connect', tenantId, '--user', user, '--prefix', 'app/', '--json', '--out'];
  const { stdout } = await cloud.cli(...connect, byCertificate);
  // Without a common name, the certificate cannot stand in for a token that the client has failed to send.
  await cloud.cli(...connect, byPassword, '--no-common-name');
  const password = readFileSync(join(byPassword, 'password'), 'utf8').trim();
  return {
    dnsName: JSON.parse(stdout).dnsName,
    logins: { certificate: [byCertificate, '', ''], password: [byPassword, user, password] },
  };
}

export function startProgram(
  [library, command]: readonly [RecipeName, readonly string[]],
  style: Style,
  { dnsName, logins }: Access,
  setting: Pick<Setting, 'launch' | 'leaseSeconds'>,
): Program {
  const { usesHttp } = recipes[library];
  const program = new Program(library, style, command, {
    ...setting,
    endpoint: withPort(clientUrl(dnsName), usesHttp ? ports.http : ports.client),
    // etcd's gateway refuses a certificate that names a user.
    logins: usesHttp ? { password: logins.password } : logins,
  });
  program.start();
  return program;
}

/** Restarts the programs with defaults that an event has stopped, so that the next event finds working clients. */
export async function restartStopped(
  tenant: Tenant,
  programs: readonly Program[],
  outcomes: readonly Outcome[],
): Promise<void> {
  const hasStopped = ({ library, style }: Client) =>
    style === 'defaults' &&
    outcomes.some((each) => each.library === library && each.style === style && each.stopped.length > 0);
  const broken = programs.filter(({ clients }) => clients.some(hasStopped));
  await asRoot(tenant, async (etcd) => {
    for (const program of broken) {
      await program.stop();
      for (const client of program.clients) await etcd.delete().key(leaseKeyOf(client));
      program.start();
    }
    await allStarted(etcd, broken);
  });
}

/** Takes all clients through an event, and prints the outcomes. @returns also when it began */
export async function measure(
  tenant: Tenant,
  programs: readonly Program[],
  busyKey: BusyKey,
  cause: () => Promise<void>,
): Promise<EventResult & { readonly begin: number }> {
  const clients = programs.flatMap((program) => program.clients);
  const leases = () => asRoot(tenant, (etcd) => Promise.all(clients.map((client) => leaseOf(etcd, client))));
  const leasesBefore = await leases();
  const begin = Date.now();
  await cause();
  const stoppedBy = await asRoot(tenant, (etcd) => stoppedActivities(etcd, clients, busyKey.wrote.length));
  const end = Date.now();
  const leasesAfter = await leases();
  const pause = longestGap(busyKey.wrote, begin, end);
  const outcomes = clients.map((client, index): Outcome => {
    const { library, style, login, wrote, busy, errors } = client;
    const stopped = stoppedBy.get(client)!;
    const next = wrote.find(({ at }) => at >= pause.end);
    const watchStallMs = stopped.includes('busy watch') ? 0 : longestGap(busy, begin, end).ms;
    return {
      library,
      style,
      login,
      stopped,
      stallMs: Math.max(longestGap(wrote, begin, end).ms, watchStallMs),
      afterClusterMs: next && next.at - pause.end,
      lostLease: leasesAfter[index] !== leasesBefore[index],
      lastError: errors.findLast(({ at }) => at > begin)?.text.slice(0, 200),
    };
  });
  const line = (each: Outcome, index: number) =>
    `${clients[index]!.name}: ${cellOf(each)} | ${each.stallMs} ms | ${each.lastError ?? 'no error'}`;
  console.log([`The cluster paused for ${pause.ms} ms`, ...outcomes.map(line)].join('\n'));
  return { begin, clusterPauseMs: pause.ms, outcomes };
}

/** Keeps a result for `npm run client-table`. */
export function saveColumn(name: ColumnName, etcd: string, { clusterPauseMs, outcomes }: EventResult): void {
  if (!isThorough) return;
  const titleOf = (library: RecipeName) => `${libraries[library].title} ${versionOf(libraries[library])}`;
  const column: Column = {
    at: new Date().toISOString(),
    machine: thisMachine(),
    etcd,
    libraries: Object.fromEntries(outcomes.map(({ library }) => [library, titleOf(library)])),
    clusterPauseMs,
    outcomes,
  };
  mkdirSync(dirname(resultsFileOf(name)), { recursive: true });
  writeFileSync(resultsFileOf(name), JSON.stringify(column, undefined, 2));
}
