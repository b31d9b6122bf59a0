import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { MemberDocument, TenantDocument } from '../../lambdas/api-kit/tenant-document.ts';
import { taskIdOf } from '../../lambdas/model/members.ts';
import type { TimelineEvent } from '../../lambdas/model/operation.ts';
import type { ChaosAction } from '../../local/chaos/actions.ts';
import { type Etcdctl, etcdctl } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import {
  containerOf,
  isAlive,
  nannyOf,
  processes,
  processesOf,
  untilRestartable,
} from './support/cloud/processes.ts';
import { until } from './support/cloud/until.ts';
import { type Load, startLoad } from './support/load/load.ts';
import { expectNothingLost } from './support/load/nothing-lost.ts';
import { calm } from './support/recovery-times/times.ts';

const tenantId = 'victim';

let cloud: TestCloud;
let ctl: Etcdctl;
let load: Load;
let born: TenantDocument;
beforeAll(async () => {
  cloud = await testCloud();
  born = await cloud.create(tenantId);
  ctl = await etcdctl(cloud, tenantId);
  await ctl.run('put', 'before', 'all kills');
  load = await startLoad(cloud, tenantId);
});
afterAll(async () => {
  await load?.stop().catch(() => {});
  ctl?.dispose();
  await cloud?.dispose();
});

const hurt = (action: ChaosAction) => cloud.cloud.hurt.act(action);

const shown = async (): Promise<TenantDocument> => {
  const { code, stdout, stderr } = await cloud.cli('get', tenantId, '--json');
  if (code !== 0) throw new Error(stderr);
  return JSON.parse(stdout);
};

const timeline = async (): Promise<string[]> => {
  const { items } = await cloud.api.call<{ items: TimelineEvent[] }>({
    method: 'GET',
    path: `/v1/tenants/${tenantId}/timeline?limit=100`,
  });
  return items.map(({ message }) => message).reverse();
};

const conditionOf = ({ conditions }: TenantDocument, type: string) =>
  conditions.find((condition) => condition.type === type);

/** If a healthy member's nanny takes more than 2 s to answer, then Ready is Unknown until the next reconcile. */
const isConfirmed = (tenant: TenantDocument): boolean => conditionOf(tenant, 'Ready')?.status !== 'Unknown';

/** What must stay the same as long as no member is replaced. */
const identity = ({ clusterId, members }: TenantDocument) => ({
  clusterId,
  members: members.map(({ name, etcdId, ip, taskArn, zone }) => ({ name, etcdId, ip, taskArn, zone })),
});

type MemberIdentities = ReturnType<typeof identity>;

const etcdMembers = async (): Promise<Record<string, string>> =>
  Object.fromEntries(
    (await ctl.run('member', 'list')).split('\n').map((line) => {
      const [id, , name] = line.split(', ');
      return [name!, id!];
    }),
  );

const leaderOf = async (): Promise<MemberDocument> => {
  const statuses: { Endpoint: string; Status: { leader: bigint; header: { member_id: bigint } } }[] =
    JSON.parse((await ctl.run('endpoint', 'status', '-w', 'json')).replace(/":(\d{10,})/g, '":"$1"'));
  const leader = statuses.find(({ Status }) => Status.leader === Status.header.member_id);
  const member = born.members.find(({ clientUrl }) => clientUrl === leader?.Endpoint);
  if (member === undefined) throw new Error('No member says that it leads.');
  return member;
};

/** The member itself answers, with what was written before the kill, from its own disk and after catching up. */
const serves = (member: MemberDocument) =>
  until(`${member.name} to serve`, async () => {
    const read = await ctl.run('get', 'before', '--print-value-only', `--endpoints=${member.clientUrl}`);
    return read === 'all kills';
  });

/** Expects that the writes continue and none has failed, and waits until none could still fail by the last fault. */
const noWriteFails = async () => {
  await load.goesOn();
  await load.settles();
  expect(load.figures().failed).toBe(0);
};

const available = () =>
  until('the tenant to be available with all members healthy', async () => {
    const tenant = await shown();
    return tenant.phase === 'available' && tenant.members.every(({ healthy }) => healthy) && tenant;
  });

// The suite remediate kills the etcd of a follower.
describe('kill -9 of the etcd of the leader', () => {
  let victim: MemberDocument;
  let before: ReturnType<typeof processesOf>;
  beforeAll(async () => {
    victim = await leaderOf();
    before = processesOf(cloud.stateDir, victim.name);
    await hurt({ do: 'kill-member', member: victim.name });
  });

  test('the nanny restarts it in place: same nanny, same member, same disk', async () => {
    await serves(victim);
    const after = processesOf(cloud.stateDir, victim.name);
    expect(after.nanny.pid).toBe(before.nanny.pid);
    expect(after.etcd.pid).not.toBe(before.etcd.pid);
    expect(await etcdMembers()).toEqual(
      Object.fromEntries(born.members.map(({ name, etcdId }) => [name, etcdId])),
    );
    expect(identity(await available())).toEqual(identity(born));
  });

  test('no write is lost, and none fails for a client with one retry', async () => {
    await noWriteFails();
  });

  test('the timeline records the kill, however soon etcd was back', async () => {
    await until('a line about the kill', async () =>
      (await timeline()).some((line) => line.includes(victim.name) && line.includes('SIGKILL')),
    );
  });
});

test('an etcd that keeps crashing degrades the tenant; once it stays up, the tenant is available again', async () => {
  // A follower: without a leader no member serves for a moment, and the tenant says so.
  const leader = await leaderOf();
  const victim = born.members.find(({ name }) => name !== leader.name)!;
  const before = (await timeline()).length;
  const degraded = await until('the tenant to be degraded', async () => {
    // Between two starts there is no etcd to kill.
    await hurt({ do: 'kill-member', member: victim.name }).catch(() => undefined);
    // A member's report is saved immediately, and its effect on the tenant a moment later.
    const tenant = await cloud.tenant(tenantId);
    if (!isConfirmed(tenant)) return false;
    const sick = tenant.members.some(({ name, healthy }) => name === victim.name && !healthy);
    return tenant.phase === 'degraded' && sick && tenant.reason?.includes(victim.name) && tenant;
  });
  expect(conditionOf(degraded, 'AllMembersHealthy')).toMatchObject({
    status: 'False',
    reason: 'MemberUnhealthy',
    message: expect.stringContaining(`${victim.name}: etcd is`),
  });
  expect(conditionOf(degraded, 'Ready')).toMatchObject({ status: 'True' });

  const recovered = await available();
  expect(conditionOf(recovered, 'AllMembersHealthy')).toMatchObject({ status: 'True' });
  expect(identity(recovered)).toEqual(identity(born));
  // The line is logged after the record is saved, so a read of the record may see the change first.
  const order = await until('the timeline to tell of the fall and of its end', async () => {
    const lines = (await timeline()).slice(before);
    const found = [
      /^AllMembersHealthy is False/,
      /^Phase available → degraded/,
      /^AllMembersHealthy is True/,
      /^Phase degraded → available/,
    ].map((line) => lines.findIndex((text) => line.test(text)));
    if (found.includes(-1)) throw new Error(lines.join('\n'));
    return found;
  });
  expect(order).toEqual(order.toSorted((a, b) => a - b));
  await serves(victim);
});

test('kill -9 of a nanny: its whole container dies, ECS restarts it as the same member on the same disk', async () => {
  const victim = born.members[0]!;
  await untilRestartable(cloud.stateDir, victim.name);
  const before = processesOf(cloud.stateDir, victim.name);
  await hurt({ do: 'kill-nanny', member: victim.name });
  const after = await until('a new nanny and its etcd', () => {
    const now = processesOf(cloud.stateDir, victim.name);
    return now.nanny.pid !== before.nanny.pid && now;
  });
  expect(processes().filter(({ group }) => group === before.nanny.group)).toEqual([]);
  expect(after.nanny.environment.ECS_CONTAINER_METADATA_URI_V4).toBe(
    before.nanny.environment.ECS_CONTAINER_METADATA_URI_V4,
  );
  await serves(victim);
  expect(await containerOf(after.nanny)).toMatchObject({ restartCount: 1 });
  await until('the timeline to tell of the restarted nanny', async () =>
    (await timeline()).includes(`${victim.name}: its nanny was restarted; etcd continues with its data.`),
  );
  expect(await etcdMembers()).toEqual(
    Object.fromEntries(born.members.map(({ name, etcdId }) => [name, etcdId])),
  );
  expect(identity(await available())).toEqual(identity(born));
  await noWriteFails();
});

test('kill -9 of a nanny while join does not answer: etcd still starts, from nanny.json', async () => {
  const victim = born.members[1]!;
  await untilRestartable(cloud.stateDir, victim.name);
  const { faults } = cloud.cloud;
  const denied = () => faults.rules().map(({ struck }) => struck);
  for (const operation of ['POST /join', 'POST /report'])
    faults.add({ match: { service: 'execute-api', operation }, action: { type: 'deny' } });
  const { nanny } = processesOf(cloud.stateDir, victim.name);
  await hurt({ do: 'kill-nanny', member: victim.name });
  await until('a new nanny', () => processesOf(cloud.stateDir, victim.name).nanny.pid !== nanny.pid);
  await serves(victim);
  await until('its calls of join to have been denied', () => denied()[0]! > 0);
  expect(nannyLog(victim)).toContain('starting without asking the control plane');
  await noWriteFails();
  faults.clear();
  expect(identity(await available())).toEqual(identity(born));
  await noWriteFails();
});

test('a nanny that is killed before its container has run for 60 s ends the task, and another member replaces it', async () => {
  const victim = born.members[1]!;
  const before = processesOf(cloud.stateDir, victim.name);
  const told = (await timeline()).length;
  const killed: number[] = [];

  const degraded = await until('the tenant to be degraded by a stopped task', async () => {
    // On a slow machine ECS may restart it once more, after 60 s. Then the new nanny is killed too.
    const nanny = nannyOf(cloud.stateDir, victim.name);
    if (nanny !== undefined && !killed.includes(nanny.pid)) {
      await hurt({ do: 'kill-nanny', member: victim.name });
      killed.push(nanny.pid);
    }
    const tenant = await cloud.tenant(tenantId);
    if (!isConfirmed(tenant)) return false;
    return tenant.phase === 'degraded' && tenant.reason?.includes('task has stopped') && tenant;
  });
  expect(isAlive(before.etcd.pid)).toBe(false);
  const said = `${victim.name}: its task has stopped (Essential container in task exited; container member: exit code 137)`;
  expect(degraded.reason).toBe(said);
  expect(conditionOf(degraded, 'AllMembersHealthy')).toMatchObject({ status: 'False', message: said });
  expect(conditionOf(degraded, 'QuorumSafe')).toMatchObject({ status: 'False' });
  expect(conditionOf(degraded, 'Ready')).toMatchObject({
    status: 'True',
    message: '2 of 3 members are serving.',
  });
  expect(degraded.members.find(({ name }) => name === victim.name)).toMatchObject({
    healthy: false,
    isLeader: false,
  });

  const repaired = await calm(cloud, tenantId);
  expect(repaired.clusterId).toBe(born.clusterId);
  const others = ({ members }: MemberIdentities) => members.filter(({ name }) => name !== victim.name);
  const stayed = others(identity(born));
  expect(identity(repaired).members).toHaveLength(born.members.length);
  expect(identity(repaired).members).toEqual(expect.arrayContaining(stayed));
  expect(others(identity(repaired))).toHaveLength(born.members.length);
  expect(Object.keys(await etcdMembers()).sort()).toEqual(repaired.members.map(({ name }) => name).sort());
  const lines = (await timeline()).slice(told);
  const order = [
    // Before ECS reports the stopped task, a reconcile may only find that the member cannot be reached.
    `AllMembersHealthy is False (MemberUnhealthy): ${victim.name}: `,
    'Phase available → degraded.',
    `Repair begins: ${said}`,
    `${victim.name} is leaving: its task has stopped`,
    'Healthy again: 3 of 3 members are healthy.',
  ].map((line) => lines.findIndex((text) => text.startsWith(line)));
  expect(order).not.toContain(-1);
  expect(order).toEqual(order.toSorted((x, y) => x - y));

  await noWriteFails();
  await ctl.run('put', 'after', 'all kills');
  expect(await ctl.run('get', 'after', '--print-value-only')).toBe('all kills');
});

test('throughout, no acknowledged write was lost, and none failed for a client with one retry', () =>
  expectNothingLost(load));

const nannyLog = (member: MemberDocument): string =>
  readFileSync(join(cloud.stateDir, 'logs', 'tasks', `${taskIdOf(member.taskArn!)}.log`), 'utf8');
