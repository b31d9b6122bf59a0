import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { nft, tablePrefix } from '../../local/chaos/nftables.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { look } from './support/cloud/look.ts';
import { isAlive, processesOf } from './support/cloud/processes.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { askAws } from './support/cloud/truth.ts';
import { until } from './support/cloud/until.ts';
import { type Trial, withLedger } from './support/scenarios/ledger.ts';
import { operating } from './support/scenarios/operating.ts';
import { blockedConnections } from './support/scenarios/reachability.ts';

/** Packets are dropped while every process keeps running. This suite needs root and nftables. */
const tenantId = 'split';

let cloud: TestCloud;
const tenant = operating(() => cloud, tenantId);
beforeAll(async () => {
  cloud = await testCloud();
  // Long enough that no member is replaced until a test lowers it.
  await cloud.create(tenantId, { unreachableSeconds: 120 });
});
afterEach(({ task }) => (task.result?.state === 'fail' ? printTimelines(cloud, [tenantId]) : undefined));
afterAll(() => cloud?.dispose());

const trial = (fault: (trial: Trial) => Promise<void>) => () => withLedger(cloud, tenantId, fault);

async function chaos(command: string, ...args: string[]): Promise<void> {
  expect(await cloud.cliBelow('chaos', command, ...args)).toMatchObject({ code: 0, stderr: '' });
}

const expectBlocked = async ({ leader, follower, other }: Trial, connections: string[]) =>
  expect(await blockedConnections(cloud, { leader, follower, other })).toEqual(connections.toSorted());

const both = (a: string, ...others: string[]) => others.flatMap((b) => [`${a} > ${b}`, `${b} > ${a}`]);
const key = Buffer.from('probe');
const port = () => Number(new URL(cloud.cloud.url).port);
const ownTables = async () =>
  (await nft('list tables ip\n')).split('\n').filter((line) => line.includes(tablePrefix(port())));

const conditionBecomes = (type: string, status: string) =>
  until(
    `${type} to be ${status}`,
    async () => {
      await look(cloud, tenantId);
      const { conditions } = await cloud.tenant(tenantId);
      return conditions.find((each) => each.type === type && each.status === status);
    },
    { everyMs: 1_000 },
  );

const timelineSays = (text: string, deadlineMs = 60_000) =>
  until(`"${text}"`, async () => (await tenant.lines()).some((line) => line.startsWith(text)), {
    deadlineMs,
    everyMs: 1_000,
  });

async function dnsRecordsBecome(members: readonly { name: string }[]): Promise<void> {
  const aws = askAws(cloud);
  const wanted = members.map(({ name }) => name).sort();
  await until(`the DNS records to be those of ${wanted.join(', ')}`, async () => {
    expect(Object.keys((await aws.instances(tenantId)) ?? {}).sort()).toEqual(wanted);
    return true;
  }).finally(() => aws.close());
}

const replaced = (name: string) =>
  until(
    `${name} to be replaced`,
    async () => {
      await look(cloud, tenantId);
      const { members } = await cloud.tenant(tenantId);
      return members.length === 3 && members.every((member) => member.name !== name && member.healthy);
    },
    { deadlineMs: 180_000, everyMs: 1_000 },
  );

describe('no acknowledged write is lost', () => {
  test(
    'the leader is cut off from its peers: it steps down, acknowledges nothing, sends its clients away, and returns by itself',
    trial(async (now) => {
      const { leader, follower, other, load, clientOf } = now;
      const before = processesOf(cloud.stateDir, leader.name).nanny.pid;
      await chaos('partition', leader.name, '--from', 'peers');
      const isolated = clientOf(leader);
      await expect(isolated.call('put', { key, value: key }, 2_000)).rejects.toThrow();
      await expectBlocked(now, both('leader', 'follower', 'other'));
      await until('the isolated member to know no leader', async () => {
        return (await isolated.status(2_000)).leader === '0';
      });
      await load.goesOn();
      expect((await clientOf(other).status(5_000)).leader).not.toBe(leader.etcdId);
      await dnsRecordsBecome([follower, other]);
      await timelineSays(`${leader.name} sends its clients to the other members`);
      await cloud.cloud.hurt.act({ do: 'heal' });
      // It stays out of service for two minutes.
      await timelineSays(`${leader.name} returns to service: it is no longer slower`, 180_000);
      await dnsRecordsBecome([leader, follower, other]);
      expect(processesOf(cloud.stateDir, leader.name).nanny.pid).toBe(before);
    }),
  );

  test(
    'a member is cut off from the control plane: it keeps serving, and its health is Unknown',
    trial(async (now) => {
      const { follower, clientOf } = now;
      await chaos('partition', follower.name, '--from', 'control-plane');
      await expectBlocked(now, both('follower', 'control plane'));
      expect((await conditionBecomes('AllMembersHealthy', 'Unknown')).message).toContain(follower.name);
      await clientOf(follower).call('put', { key, value: key }, 5_000);
    }),
  );

  test(
    'the leader is cut off from clients: their open connections fall silent, and it keeps leading',
    trial(async (now) => {
      const { leader, other, load, clientOf } = now;
      const open = clientOf(leader);
      await open.status(5_000);
      await chaos('partition', leader.name, '--from', 'clients');
      await expect(open.status(1_000)).rejects.toThrow();
      await expectBlocked(now, ['clients > leader']);
      await load.goesOn();
      await clientOf(other).call('put', { key, value: key }, 5_000);
    }),
  );

  test(
    'the link between the leader and one follower is cut',
    trial(async (now) => {
      await chaos('partition', now.leader.name, '--link', now.follower.name);
      await expectBlocked(now, both('leader', 'follower'));
      await now.load.goesOn();
    }),
  );

  test.for([
    ['out', ['leader > follower', 'leader > other']],
    ['in', ['follower > leader', 'other > leader']],
  ])('the leader is cut off from its peers in one direction: %s', ([direction, blocked]) =>
    withLedger(cloud, tenantId, async (now) => {
      await chaos('partition', now.leader.name, '--from', 'peers', '--direction', direction);
      await expectBlocked(now, blocked);
    }),
  );

  test(
    'the zone of the leader is cut off, and other traffic of this machine is not affected',
    trial(async (now) => {
      const { leader, load } = now;
      await chaos('partition', '--zone', leader.zone);
      await expectBlocked(now, [...both('leader', 'follower', 'other', 'control plane'), 'clients > leader']);
      await load.goesOn();
      // Another program, on another port of an address in that zone and on etcd's port of an address outside the VPC.
      for (const [host, port] of [
        [leader.ip, 0],
        ['127.250.0.1', 2379],
      ]) {
        const server = createServer((socket) => socket.end('hello'));
        await once(server.listen(port, host), 'listening');
        onTestFinished(() => void server.close());
        const [data] = await once(connect(server.address().port, host), 'data');
        expect(String(data)).toBe('hello');
      }
    }),
  );

  test(
    'a fifth of the packets of the leader is dropped',
    trial(async ({ leader, load }) => {
      await chaos('partition', leader.name, '--loss', '20%');
      await load.goesOn(300, 120_000);
      const [table] = await ownTables();
      const counts = [...(await nft(`list ${table}\n`)).matchAll(/counter packets (\d+)/g)].map(([, n]) =>
        Number(n),
      );
      const [seen, dropped] = [counts[0] + counts[2], counts[1] + counts[3]];
      expect(seen).toBeGreaterThan(300);
      expect(dropped / seen).toBeGreaterThan(0.1);
      expect(dropped / seen).toBeLessThan(0.3);
    }),
  );

  test(
    'a nanny hangs: its etcd keeps serving',
    trial(async ({ leader, clientOf }) => {
      await chaos('hang-nanny', leader.name);
      expect((await conditionBecomes('AllMembersHealthy', 'Unknown')).message).toContain(leader.name);
      await clientOf(leader).call('put', { key, value: key }, 5_000);
    }),
  );

  test(
    'a nanny crashes twice in a row: its etcd and its task keep running',
    trial(async ({ leader, clientOf }) => {
      const { etcd } = processesOf(cloud.stateDir, leader.name);
      for (let crashes = 0; crashes < 2; crashes += 1) {
        const { nanny } = processesOf(cloud.stateDir, leader.name);
        await chaos('crash-nanny', leader.name);
        await clientOf(leader).call('put', { key, value: key }, 5_000);
        await until('a new nanny', () => processesOf(cloud.stateDir, leader.name).nanny.pid !== nanny.pid);
      }
      await timelineSays(`${leader.name}: its nanny was restarted`);
      expect(isAlive(etcd.pid)).toBe(true);
    }),
  );

  test(
    'etcd is in a crash loop: the member is reported, and recovers in place when the loop ends',
    trial(async ({ follower }) => {
      const { nanny } = processesOf(cloud.stateDir, follower.name);
      await chaos('crash-loop', follower.name, '--after', '500');
      const killed = new Set<number>();
      await until(
        'the nanny to start etcd three times',
        () => killed.add(processesOf(cloud.stateDir, follower.name).etcd.pid).size >= 3,
        { everyMs: 100 },
      );
      expect((await conditionBecomes('AllMembersHealthy', 'False')).message).toContain(follower.name);
      expect(await tenant.lines()).toContainEqual(expect.stringMatching(`${follower.name}.*SIGKILL`));
      expect(isAlive(nanny.pid)).toBe(true);
    }),
  );

  describe('with unreachableSeconds 5', () => {
    beforeAll(() => tenant.change({ unreachableSeconds: 5 }));

    test(
      'a member that is cut off from everything is replaced, and the partition ends with its task',
      trial(async ({ follower }) => {
        await chaos('partition', follower.name);
        await replaced(follower.name);
        await until('the packet filter to be removed', async () => (await ownTables()).length === 0);
        expect(cloud.cloud.hurt.hurts()).toEqual([]);
      }),
    );
  });
});

test('a stop removes the partitions, and a start removes those of a local cloud that was killed', async () => {
  const [{ name }] = (await cloud.tenant(tenantId)).members;
  await chaos('partition', name, '--from', 'clients');
  expect(await ownTables()).toHaveLength(1);
  await cloud.cloud.stop();
  expect(await ownTables()).toEqual([]);
  await nft(`add table ip ${tablePrefix(port())}left\n`);
  await cloud.restart();
  expect(await ownTables()).toEqual([]);
});
