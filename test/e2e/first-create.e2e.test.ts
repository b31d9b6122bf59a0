import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { DescribeTasksCommand, ECSClient } from '@aws-sdk/client-ecs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Operation } from '../../lambdas/model/operation.ts';
import { repoDir, type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { createOnOlder, offered } from './support/cloud/offered.ts';
import { askAws, type Truth } from './support/cloud/truth.ts';
import { until } from './support/cloud/until.ts';

let cloud: TestCloud;
let aws: Truth;
beforeAll(async () => {
  cloud = await testCloud();
  aws = askAws(cloud);
});
afterAll(() => {
  aws?.close();
  return cloud?.dispose();
});

test.concurrent('registrations that fail after they were accepted are repeated, and the tenant is available only then', async () => {
  const fault = await cloud.cliBelow('chaos', 'fail-dns', '--tenant', 'late', '--times', '3');
  expect(fault).toMatchObject({ code: 0 });
  const creating = cloud.cli('create', 'late', '--wait');
  const tenant = await until(
    'late to be available',
    async () => {
      const found = await cloud.tenant('late').catch(() => undefined);
      return found?.phase === 'available' && found;
    },
    { deadlineMs: 120_000 },
  );
  expect(await aws.instances('late')).toEqual(
    Object.fromEntries(tenant.members.map(({ name, ip }) => [name, ip])),
  );
  const calls = cloud.cloud.faults
    .calls({ event: 'late' })
    .filter(({ operation }) => operation === 'RegisterInstance');
  expect(calls.map(({ outcome }) => outcome)).toEqual(Array(6).fill('ok'));
  const { code, stderr } = await creating;
  expect(stderr).toMatch(/Cloud Map failed to change the DNS record of m\w+: INTERNAL_FAILURE/);
  expect(code).toBe(0);
});

test.concurrent('every other operation repeats a change of a DNS record that fails late', async () => {
  const tenantId = 'changing';
  const path = `/v1/tenants/${tenantId}`;
  const call = async (method: 'PATCH' | 'POST' | 'DELETE', below: string, body?: object) =>
    cloud.ended(
      (await cloud.api.call<{ operation: Operation }>({ method, path: path + below, body })).operation,
    );
  const repair = async () => {
    const { name } = (await cloud.tenant(tenantId)).members.find(({ isLeader }) => !isLeader)!;
    await cloud.cloud.hurt.act({ do: 'stop-task', member: name });
    const isRepaired = async () => {
      const { members, remediation, phase } = await cloud.tenant(tenantId);
      return phase === 'available' && remediation === null && members.every((member) => member.name !== name);
    };
    await until(`${name} to be replaced`, isRepaired, { deadlineMs: 120_000 });
  };
  const [newest, older = ''] = await offered(cloud, '3.6');
  await createOnOlder(cloud, tenantId, { members: 1, version: older });
  for (const operate of [
    () => call('PATCH', '', { spec: { version: newest } }),
    () => call('POST', '/hibernate'),
    () => call('POST', '/wake'),
    () => call('PATCH', '', { spec: { members: 3 } }),
    repair,
    () => call('DELETE', '?finalBackup=false'),
  ]) {
    await cloud.cloud.hurt.act({ do: 'fail-dns', tenant: tenantId, times: 1 });
    await operate();
    const rules = cloud.cloud.faults.rules().filter(({ match }) => match.resource?.includes(tenantId));
    expect(rules.at(-1)?.struck).toBe(1);
    const members = (await cloud.tenant(tenantId).catch(() => undefined))?.members;
    expect(await aws.instances(tenantId)).toEqual(
      members && Object.fromEntries(members.map(({ name, ip }) => [name, ip])),
    );
  }
});

/** The promise: the cause is on the screen within a minute. */
const aMinute = { deadlineMs: 60_000 };

const chaos = async (...args: [string, ...string[]]) =>
  expect(await cloud.cliBelow('chaos', ...args)).toMatchObject({ code: 0 });

/** Runs `nanny create --wait` for a tenant with one member. */
function create(tenantId: string) {
  const args = ['create', tenantId, '--members', '1', '--wait', '--state', cloud.stateDir];
  const child = spawn(process.execPath, [join(repoDir, 'bin/nanny.ts'), ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const exited = once(child, 'close');
  let printed = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    printed += text;
  });
  return {
    /** Both this command and `nanny get` show the lines, the latter as a next step. */
    async shows(lines: RegExp): Promise<void> {
      const isPrinted = () => {
        expect(printed).toMatch(lines);
        return true;
      };
      await until('the cause to be printed', isPrinted, aMinute);
      const asStep = lines.source.replace('Problem', 'members do not start\\n').replace('What to do', '');
      expect((await cloud.cli('get', tenantId)).stdout).toMatch(new RegExp(asStep));
    },
    async succeeds(): Promise<void> {
      expect(await exited).toEqual([0, null]);
      expect(await cloud.tenant(tenantId)).toMatchObject({ phase: 'available', startFailure: null });
    },
  };
}

/** A new member whose task runs. It does not get further while the calls of the join function are throttled. */
async function launched(tenantId: string, otherThan: readonly string[] = []) {
  const { url: endpoint, region, credentials, registry } = cloud.cloud;
  const ecs = new ECSClient({ endpoint, region, credentials });
  const cluster = registry.resourcesOfType('AWS::ECS::Cluster')[0]!.ref;
  return await until(
    `a task of ${tenantId} to run`,
    async () => {
      const tenant = await cloud.tenant(tenantId).catch(() => undefined);
      const member = tenant?.members.find(({ name, taskArn }) => taskArn && !otherThan.includes(name));
      if (member === undefined) return false;
      const [task] =
        (await ecs.send(new DescribeTasksCommand({ cluster, tasks: [member.taskArn!] }))).tasks ?? [];
      const ip = task?.attachments
        ?.flatMap(({ details = [] }) => details)
        .find(({ name }) => name === 'privateIPv4Address')?.value;
      return task?.lastStatus === 'RUNNING' && ip !== undefined && { name: member.name, ip };
    },
    { deadlineMs: 120_000 },
  ).finally(() => ecs.destroy());
}

test.concurrent("a refused launch is shown in AWS's words, with what to do", async () => {
  await chaos('deny', '--service', 'ecs', '--operation', 'RunTask', '--tenant', 'refused');
  const creating = create('refused');
  await creating.shows(
    /Problem +AWS refuses to launch a task: .*not authorized to perform: ecs:RunTask.*\nWhat to do +Look for a service control policy/,
  );
  await chaos('clear', '--tenant', 'refused');
  await creating.succeeds();
});

test.concurrent("a task that keeps exiting is shown with ECS's reason and the exit code", async () => {
  await chaos('throttle', '--function', 'join', '--tenant', 'exiting');
  const creating = create('exiting');
  const killed: string[] = [];
  while (killed.length < 2) {
    const { name } = await launched('exiting', killed);
    await chaos('kill-nanny', name);
    killed.push(name);
    await creating.shows(
      /Problem +.*: Essential container in task exited; container \S+: exit code 137\nWhat to do +.*nanny .*logs exiting m/,
    );
  }
  await chaos('clear', '--tenant', 'exiting');
  await creating.succeeds();
  // The advice still works when the member is gone.
  expect(await cloud.cli('logs', 'exiting', killed[0]!)).toMatchObject({ code: 0 });
});

test.concurrent("an etcd that keeps exiting is shown with etcd's fatal log line", async () => {
  await chaos('throttle', '--function', 'join', '--tenant', 'crashing');
  const creating = create('crashing');
  const { ip } = await launched('crashing');
  const peerPort = createServer((socket) => socket.destroy()).listen(2380, ip);
  try {
    await once(peerPort, 'listening');
    await chaos('clear', '--tenant', 'crashing');
    await creating.shows(
      /Problem +etcd keeps exiting.*etcd logged: .*listen tcp [\d.]+:2380: bind: address already in use.*\nWhat to do +Read etcd's log/,
    );
  } finally {
    peerPort.close();
  }
  await creating.succeeds();
});

test.concurrent('a name that ends in a hyphen is refused', async () => {
  const { code, stderr } = await cloud.cli('create', 'acme-');
  expect(stderr).toContain('must end with a letter or a digit');
  expect(code).not.toBe(0);
  await expect(cloud.tenant('acme-')).rejects.toThrow();
});
