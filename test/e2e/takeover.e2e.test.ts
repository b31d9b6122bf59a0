import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { release } from '../../contracts/release.ts';
import type { Operation } from '../../lambdas/model/operation.ts';
import type { UpdateHooks } from '../../local/cloudformation/own-stacks.ts';
import { etcd3Client } from './support/cloud/clients.ts';
import type { TestCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { startLoad } from './support/load/load.ts';
import { expectNothingLost } from './support/load/nothing-lost.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { namesOf, operating } from './support/scenarios/operating.ts';
import {
  previousCommit,
  type ReleasedDeployment,
  startRelease,
} from './support/scenarios/previous-release.ts';

/** A running deployment of release 0.8 is updated stack by stack as by `cdk deploy --all`, and is rolled back. */
let cloud: TestCloud;
let previous: ReleasedDeployment;
/** A member that is never killed, so that a nanny of the previous release runs to the end. */
let survivor: string;
const acme = operating(() => cloud, 'acme');
const backups = backingUp(() => cloud, 'acme');

beforeAll(async () => {
  previous = await startRelease(previousCommit, { cells: 3, egress: 'nat' });
  cloud = previous.cloud;
  survivor = (await cloud.create('acme')).members[0]!.name;
}, 400_000);
afterEach(({ task }) => (task.result?.state === 'fail' ? printTimelines(cloud, ['acme']) : undefined));
afterAll(() => previous?.dispose());

const deploy = (directory: string, hooks?: UpdateHooks) => cloud.cloud.stacks.own.update(directory, hooks);

/** Kills a member. @returns a function that waits until the member is replaced */
async function loseMember(when: string): Promise<() => Promise<void>> {
  const victim = namesOf(await cloud.tenant('acme')).find((name) => name !== survivor)!;
  const lostAt = Date.now();
  await acme.lose(victim);
  return async () => {
    await until(
      `${victim}, lost ${when}, to be replaced`,
      async () => {
        const now = await cloud.tenant('acme');
        return (
          !namesOf(now).includes(victim) &&
          now.members.length === 3 &&
          !now.remediation &&
          now.phase === 'available'
        );
      },
      { deadlineMs: 100_000, everyMs: 500 },
    );
    console.log(`A member lost ${when} was replaced after ${((Date.now() - lostAt) / 1000).toFixed(1)} s.`);
  };
}

/** Runs today's CLI. */
async function nanny(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await cloud.cli(...args);
  expect(code, stderr).toBe(0);
  return stdout;
}
const statedRelease = async () => JSON.parse(await nanny('versions', '--json')).release;

/** A user, and the author of a change, as release 0.8 has stored them. */
async function expectUserAndAuthor(): Promise<void> {
  expect(await nanny('user list', 'acme')).toMatch(/^reader .*\/shared\//m);
  expect(await nanny('history', 'acme', 'authored')).toMatch(/ put .* root\n/);
}

test("today's CLI reads from the API of release 0.8, and says that it cannot plan changes", async () => {
  expect(await statedRelease()).toBeUndefined();
  const refused = await cloud.cli('user set', 'acme', 'reader', '--read-prefix', '/shared/');
  expect([refused.code, refused.stderr]).toEqual([1, expect.stringContaining('cannot plan changes')]);
  const body = { users: { reader: { read: ['/shared/'] } } };
  await cloud.ended((await cloud.api.call('changeUsers', { tenantId: 'acme', body })).operation);
  await until(
    'a change with its author',
    async () => {
      await nanny('etcdctl', 'acme', '--', 'put', 'authored', 'x');
      return / put .* root\n/.test((await cloud.cli('history', 'acme', 'authored')).stdout);
    },
    { deadlineMs: 200_000, everyMs: 5_000 },
  );
  await expectUserAndAuthor();
}, 400_000);

test('the upgrade loses no write and no data, and members are replaced in every phase of it', async () => {
  const directory = await previous.synthesized('three');
  const [before, kept] = [await cloud.tenant('acme'), previous.lasting()];
  const load = await startLoad(cloud, 'acme', { prefix: 'upgrade/', perSecond: 30 });
  try {
    await load.goesOn();
    let replaced = async () => {};
    await deploy(directory, {
      async afterStack({ name }) {
        if (name === 'etcd-nanny-c1-functions')
          await (await loseMember('after the functions were updated'))();
        if (name === 'etcd-nanny-c3-functions') {
          replaced = await loseMember('during the deploy');
          await until('the repair to begin', async () => (await cloud.tenant('acme')).remediation);
        }
        if (name === 'etcd-nanny-control-plane') await replaced();
      },
    });
    await (await loseMember('after the deploy'))();
    await expectNothingLost(load);
  } finally {
    await load.stop().catch(() => {});
  }
  expect((await cloud.tenant('acme')).clusterId).toBe(before.clusterId);
  expect(previous.lasting()).toEqual(expect.arrayContaining(kept));
}, 600_000);

test('backups and logs work afterwards, and no credentials of a nanny were refused', async () => {
  await backups.full();
  const { code, stderr } = await cloud.cli('logs', 'acme');
  expect(code, stderr).toBe(0);
  expect(namesOf(await cloud.tenant('acme'))).toContain(survivor);
  expect(cloud.cloud.iam.book.denials().filter(({ action }) => action.startsWith('s3:'))).toEqual([]);
});

test('the API states its release, the users and authors are kept, and the CLI of release 0.8 works', async () => {
  expect(await statedRelease()).toBe(release);
  await expectUserAndAuthor();
  for (const args of [['versions'], ['get', 'acme'], ['usage']])
    expect(await previous.cli(...args)).toMatchObject({ code: 0 });
});

test('a fourth cell changes no other stack, and takes a tenant', async () => {
  const templates = () => new Map(cloud.cloud.stacks.own.templates().map((one) => [one.name, one.template]));
  const before = templates();
  await deploy(await previous.synthesized('four', { cells: 4 }));
  const after = templates();
  for (const [name, template] of before) expect([name, after.get(name)]).toEqual([name, template]);

  const small = { members: 1, size: 'micro', volume: 'ephemeral', storageGiB: 21, quotaMiB: 64 };
  // Each tenant goes to the emptiest cell.
  for (const tenantId of ['in-c2', 'in-c3', 'in-c4']) await cloud.create(tenantId, small);
  expect((await cloud.tenant('in-c4')).members[0]!.taskArn).toContain('etcd-nanny-c4-fleet');
  const client = await etcd3Client(cloud, 'in-c4');
  try {
    await client.put('where').value('c4');
    expect(await client.get('where').string()).toBe('c4');
  } finally {
    client.close();
  }
}, 400_000);

test('the fourth cell can be deleted only after its tenant', async () => {
  const destroy = (part: string) => cloud.cloud.stacks.beginDestroy(`etcd-nanny-c4-${part}`).end;
  for (const part of ['alarms', 'functions'])
    await expect(destroy(part)).rejects.toThrow(/Tenant in-c4 exists in cell c4/);
  const { operation } = await cloud.api.call<{ operation: Operation }>({
    method: 'DELETE',
    path: '/v1/tenants/in-c4',
    query: { finalBackup: 'false' },
  });
  await cloud.ended(operation);
  for (const part of ['alarms', 'functions']) await destroy(part);
});

test('the rollback loses no write, and release 0.8 repairs, backs up and restores with members of both releases', async () => {
  const directory = await previous.synthesizedAsPrevious('rolled-back');
  const [before, kept] = [await cloud.tenant('acme'), previous.lasting()];
  const load = await startLoad(cloud, 'acme', { prefix: 'rollback/', perSecond: 30 });
  try {
    await load.goesOn();
    await deploy(directory);
    expect(namesOf(await cloud.tenant('acme'))).toEqual(namesOf(before));
    await (await loseMember('after the rollback'))();
    await expectNothingLost(load);
  } finally {
    await load.stop().catch(() => {});
  }
  expect((await cloud.tenant('acme')).clusterId).toBe(before.clusterId);
  expect(previous.lasting()).toEqual(expect.arrayContaining(kept));
  for (const args of [
    ['etcdctl', 'acme', '--', 'put', 'hello', 'world'],
    ['backup create', 'acme', '--wait'],
    ['restore', 'acme', '--to', 'newest', '--into', 'copy', '--wait'],
  ])
    expect(await previous.cli(...args)).toMatchObject({ code: 0 });
  expect((await previous.cli('etcdctl', 'copy', '--', 'get', 'hello')).stdout).toContain('world');
}, 600_000);
