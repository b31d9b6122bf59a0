import { rmSync } from 'node:fs';
import { beforeAll, expect, test } from 'vitest';
import type { MemberDocument, TenantDocument } from '../../lambdas/api-kit/tenant-document.ts';
import type { TestCloud } from './support/cloud/cloud.ts';
import type { EtcdTruth } from './support/cloud/etcd-truth.ts';
import { look } from './support/cloud/look.ts';
import { processesOf } from './support/cloud/processes.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { timelineOf } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import type { Load } from './support/load/load.ts';
import type { RecoveryTimes } from './support/recovery-times/times.ts';
import { isHealthy } from './support/scenarios/operating.ts';
import { Stage } from './support/stage.ts';

const stage = new Stage();
const { tenantId } = stage;
const unreachableSeconds = 5;

let cloud: TestCloud;
let load: Load;
let times: RecoveryTimes<'remediate'>;
beforeAll(async () => {
  cloud = await stage.enter({ unreachableSeconds });
  load = await stage.load();
  times = stage.times('remediate');
});

const pick = async (which: 'leader' | 'follower'): Promise<MemberDocument> => {
  const { members } = await cloud.tenant(tenantId);
  const member = members.find(({ isLeader }) => isLeader === (which === 'leader'));
  if (member === undefined) throw new Error(`There is no ${which}.`);
  return member;
};

const without =
  ({ etcdId }: MemberDocument) =>
  ({ members }: EtcdTruth) =>
    !members.some((member) => member.etcdId === etcdId);

const linesAbout = async (text: string): Promise<string[]> =>
  (await timelineOf(cloud, tenantId)).map(({ message }) => message).filter((line) => line.includes(text));

/** Expects that a member in the same zone has replaced the victim, and that cluster and other members have stayed. */
const expectReplaced = (before: TenantDocument, victim: MemberDocument, after: TenantDocument): void => {
  expect(after.clusterId).toBe(before.clusterId);
  expect(after.members).toHaveLength(before.members.length);
  expect(after.members.map(({ name }) => name)).not.toContain(victim.name);
  const zones = (tenant: TenantDocument) => tenant.members.map(({ zone }) => zone).sort();
  expect(zones(after)).toEqual(zones(before));
  const stayed = before.members.filter(({ name }) => name !== victim.name).map(({ etcdId }) => etcdId);
  expect(after.members.map(({ etcdId }) => etcdId)).toEqual(expect.arrayContaining(stayed));
};

test('etcd killed: its nanny restarts it in place, no member is replaced', async () => {
  const before = await cloud.tenant(tenantId);
  const victim = await pick('follower');
  const { tenant } = await times.measure({
    load,
    scenario: 'etcd killed: restart in place',
    hurt: () => cloud.cloud.hurt.act({ do: 'kill-member', member: victim.name }),
    detects: ({ message }) => message.includes('SIGKILL'),
  });
  expect(tenant.members.map(({ etcdId }) => etcdId)).toEqual(before.members.map(({ etcdId }) => etcdId));
});

test('a WAL that cannot be read: the data counts as lost, the member is replaced', async () => {
  const before = await cloud.tenant(tenantId);
  const victim = await pick('follower');
  const { tenant } = await times.measure({
    load,
    scenario: 'WAL corrupt: data lost, member replaced',
    hurt: () => cloud.cloud.hurt.act({ do: 'corrupt', member: victim.name, what: 'wal' }),
    healthy: without(victim),
  });
  expectReplaced(before, victim, tenant);
  expect(await linesAbout(victim.name)).toContainEqual(
    expect.stringContaining('etcd is data-lost: etcd exited with code'),
  );
});

test.runIf(isThorough)(
  'the data of one member is gone: it never starts empty, the member is replaced',
  async () => {
    const before = await cloud.tenant(tenantId);
    const victim = await pick('follower');
    const { etcd } = processesOf(cloud.stateDir, victim.name);
    const dataDir = etcd.command.find((word) => word.startsWith('--data-dir='))!.slice('--data-dir='.length);
    const { tenant } = await times.measure({
      load,
      scenario: 'data of one member lost: member replaced',
      hurt: async () => {
        rmSync(dataDir, { recursive: true });
        process.kill(etcd.pid, 'SIGKILL');
      },
      healthy: without(victim),
    });
    expectReplaced(before, victim, tenant);
  },
);

test('a task that stopped is replaced: remove, launch, learner, promote', async () => {
  const before = await cloud.tenant(tenantId);
  const victim = await pick('leader');
  const { tenant } = await times.measure({
    load,
    scenario: 'task stopped: member replaced',
    hurt: () => cloud.cloud.hurt.act({ do: 'stop-task', member: victim.name, hard: true }),
    healthy: without(victim),
  });
  expectReplaced(before, victim, tenant);
  const { stdout } = await cloud.cli('logs', tenantId, victim.name, '--since', '1h');
  expect(stdout).toMatch(new RegExp(`${victim.name} +etcd +info +ready to serve client requests`));
  expect(stdout).toMatch(new RegExp(`${victim.name} +nanny `));
});

test.runIf(isThorough)(
  'a member that only the control plane cannot reach is not replaced without a second source',
  async () => {
    const before = await cloud.tenant(tenantId);
    const victim = await pick('follower');
    const { nanny } = processesOf(cloud.stateDir, victim.name);
    process.kill(nanny.pid, 'SIGSTOP');
    try {
      const unsure = await until('AllMembersHealthy to be Unknown', async () => {
        await look(cloud, tenantId);
        const { conditions } = await cloud.tenant(tenantId);
        const found = conditions.find(({ type }) => type === 'AllMembersHealthy');
        return found?.status === 'Unknown' && found;
      });
      expect(unsure.message).toBe(`${victim.name} cannot be reached; a second source has to confirm it.`);
      // Checked again after the time at which two sources would have been enough.
      await until('twice the time after which it would be replaced', () => {
        return Date.now() - Date.parse(unsure.since) > 2 * unreachableSeconds * 1_000;
      });
      await look(cloud, tenantId);
      await load.goesOn();
      const meanwhile = await cloud.tenant(tenantId);
      expect(meanwhile).toMatchObject({ phase: 'available', remediation: null });
      expect(meanwhile.members.map(({ etcdId }) => etcdId)).toEqual(
        before.members.map(({ etcdId }) => etcdId),
      );
    } finally {
      process.kill(nanny.pid, 'SIGCONT');
    }
    await look(cloud, tenantId);
    await until('the tenant to be well again', async () => {
      return isHealthy(await cloud.tenant(tenantId));
    });
  },
);

test('a member that neither the control plane nor its peers can reach is replaced after unreachableSeconds', async () => {
  const before = await cloud.tenant(tenantId);
  const victim = await pick('follower');
  const { tenant } = await times.measure({
    load,
    scenario: 'member cut off (two sources): member replaced',
    settings: `unreachableSeconds ${unreachableSeconds}`,
    hurt: () => cloud.cloud.hurt.act({ do: 'cut', member: victim.name }),
    healthy: without(victim),
  });
  expectReplaced(before, victim, tenant);
  const said = await linesAbout(victim.name);
  expect(said).toContainEqual(
    expect.stringContaining('neither the control plane nor other members can reach it'),
  );
});

test.runIf(isThorough)('a leader whose etcd hangs is replaced, although its nanny still runs', async () => {
  const before = await cloud.tenant(tenantId);
  const victim = await pick('leader');
  const { tenant } = await times.measure({
    load,
    scenario: 'etcd of one member paused: member replaced',
    settings: `unreachableSeconds ${unreachableSeconds}`,
    hurt: () => cloud.cloud.hurt.act({ do: 'pause', member: victim.name }),
    healthy: without(victim),
  });
  expectReplaced(before, victim, tenant);
  // The nanny answers, so the timeline blames etcd and not the network.
  expect(await linesAbout(`${victim.name} is leaving`)).toEqual([expect.stringContaining('etcd is ')]);
});

stage.judgeLoad();
