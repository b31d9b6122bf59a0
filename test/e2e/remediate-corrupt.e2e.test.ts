import { connect } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { CompareDocument, Variant } from '../../cli/data/member-copies.ts';
import type { MemberDocument, TenantDocument } from '../../lambdas/api-kit/tenant-document.ts';
import { etcd3Client, etcdctl } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { look } from './support/cloud/look.ts';
import { proving } from './support/cloud/proving.ts';
import { printTimelines, timelineOf } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { calm } from './support/recovery-times/times.ts';
import { pagesOf } from './support/scenarios/pages.ts';

const odd = 'odd';
const torn = 'torn';
const tied = 'tied';
const restarted = 'restarted';
/** etcd compares hashes once a minute. */
const comparedMs = 240_000;

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterEach(({ task }) => {
  if (task.result?.state === 'fail') return printTimelines(cloud, [odd, torn, tied, restarted]);
});
afterAll(() => cloud?.dispose());

async function writeSome(tenantId: string, prefix: string): Promise<void> {
  const client = await etcd3Client(cloud, tenantId);
  for (let key = 0; key < 40; key += 1) await client.put(`${prefix}/${key}`).value('v'.repeat(200));
  client.close();
}

/** Corrupts the data of a running etcd. An etcd that starts on corrupt data detects that itself and exits. */
const corrupt = ({ name }: MemberDocument) =>
  cloud.cloud.hurt.act({ do: 'corrupt', member: name, what: 'live-db' });

async function compact(tenantId: string): Promise<void> {
  const ctl = await etcdctl(cloud, tenantId);
  const status = await ctl.run('endpoint', 'status', '-w', 'json');
  const revisions = [...status.matchAll(/"revision":(\d+)/g)].map(([, revision]) => Number(revision));
  await ctl.run('compact', String(Math.max(...revisions)));
  ctl.dispose();
}

const lines = async (tenantId: string): Promise<string[]> =>
  (await timelineOf(cloud, tenantId)).map(({ message }) => message);

describe('the data of one member differs', () => {
  let born: TenantDocument;
  let inconsistentMember: MemberDocument;
  const backups = proving(() => cloud, odd);
  beforeAll(async () => {
    born = await cloud.create(odd);
    await writeSome(odd, 'a');
    // The inconsistent member is the shipping member, so the deltas that it has shipped are suspect.
    expect(await backups.now('backups')).toMatchObject({ state: 'succeeded' });
    const holder = await until(
      'a member to ship changes',
      async () => (await backups.list()).holder ?? false,
    );
    inconsistentMember = born.members.find(({ name }) => name === holder)!;
    await writeSome(odd, 'b');
    await corrupt(inconsistentMember);
    await compact(odd);
  });

  test('the member is replaced, the alarm CORRUPT is disarmed, and writes continue', async () => {
    await until(
      'the alarm CORRUPT to be seen',
      async () => (await lines(odd)).some((line) => line.includes('the alarm CORRUPT')),
      { deadlineMs: comparedMs },
    );
    const tenant = await until('the corrupt member to be replaced', async () => {
      const now = await calm(cloud, odd);
      return now.members.every(({ name }) => name !== inconsistentMember.name) && now;
    });
    expect(tenant.members).toHaveLength(3);
    const stayed = born.members
      .filter(({ name }) => name !== inconsistentMember.name)
      .map(({ name }) => name);
    expect(tenant.members.map(({ name }) => name)).toEqual(expect.arrayContaining(stayed));
    expect((await lines(odd)).join('\n')).toContain('its data differs from the copy that is kept (HashKV)');
    const ctl = await etcdctl(cloud, odd);
    expect(await ctl.run('alarm', 'list')).toBe('');
    await ctl.run('put', 'after', 'corruption');
    const all = tenant.members.map(async ({ clientUrl }) => {
      const read = await ctl.run('get', 'a/', '--prefix', '--print-value-only', `--endpoints=${clientUrl}`);
      expect(new Set(read.split('\n'))).toEqual(new Set(['v'.repeat(200)]));
    });
    await Promise.all(all);
    ctl.dispose();
  });

  test('the deltas that it shipped are marked as suspect, and another member takes a full snapshot immediately', async () => {
    const fresh = await until('the backup that replaces the doubtful one', async () =>
      (await backups.list()).backups.find(({ reason }) => reason === 'replacement'),
    );
    expect(fresh.doubted).toBeUndefined();
    expect(fresh.member).not.toBe(inconsistentMember.name);
    const doubted = (await backups.list()).backups.flatMap(({ doubtedChanges = [] }) => doubtedChanges);
    expect(doubted[0]?.problem).toContain(`the data of ${inconsistentMember.name} was found to differ`);
    const { stdout } = await cloud.cli('restore', odd, '--to', 'newest', '--dry-run', '--json');
    expect(JSON.parse(stdout).estimate).toMatchObject({ backupId: fresh.backupId, doubt: null });
  });
});

test('no majority agrees: nothing is repaired, an operator is paged', async () => {
  const born = await cloud.create(torn);
  await writeSome(torn, 'a');
  const [first, second] = born.members.filter(({ isLeader }) => !isLeader);
  await corrupt(first!);
  await writeSome(torn, 'b');
  await corrupt(second!);
  await compact(torn);
  await until(
    'a person to be paged',
    () => pagesOf(cloud, torn).some((text) => text.includes('no majority agrees')),
    { deadlineMs: comparedMs },
  );
  await look(cloud, torn);
  const tenant = await cloud.tenant(torn);
  expect(tenant.remediation).not.toBeNull();
  expect(tenant.members.map(({ etcdId }) => etcdId)).toEqual(born.members.map(({ etcdId }) => etcdId));
  expect(
    (await lines(torn)).filter((line) => / is leaving: |Alarms disarmed|defragmented/.test(line)),
  ).toEqual([]);
}, 600_000);

const valuesOn = async (tenantId: string, { clientUrl }: MemberDocument): Promise<Set<string>> => {
  const get = ['get', 'a/', '--prefix', '--print-value-only', '--consistency=s'];
  const { stdout } = await cloud.cli('etcdctl', tenantId, '--', '--endpoints', clientUrl!, ...get);
  return new Set(stdout.trim().split('\n'));
};
const intact = new Set(['v'.repeat(200)]);

/** Each variant but the first has a diff from the first one's value to its own. */
function valueOn(member: string, variants: readonly Variant[]): string | undefined {
  const { diff } = variants.find(({ members }) => members.includes(member))!;
  const line = diff ? diff.lines.at(-1) : variants[1]!.diff!.lines.find((each) => each.startsWith('-'));
  return line?.slice(1);
}

const refusesClients = ({ clientUrl }: MemberDocument): Promise<boolean> =>
  new Promise((resolve) => {
    const { hostname, port } = new URL(clientUrl!);
    const socket = connect(Number(port), hostname, () => {
      socket.destroy();
      resolve(false);
    });
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'));
  });

test('meanwhile no member accepts a client', async () => {
  const { members } = await cloud.tenant(torn);
  expect(await Promise.all(members.map(refusesClients))).toEqual([true, true, true]);
});

test('the operator compares the copies as the runbook says, and keeps the right one', async () => {
  const { members } = await cloud.tenant(torn);
  const { differences } = JSON.parse(
    (await cloud.cli('compare', torn, '--values', '--json')).stdout,
  ) as CompareDocument;
  const right = members.filter(({ name }) =>
    differences.every(({ variants }) => valueOn(name, variants) === 'v'.repeat(200)),
  );
  expect(right).toHaveLength(1);
  await cloud.cli('trust', torn, right[0]!.name, '--yes', '--wait');
  const after = await calm(cloud, torn);
  expect(after.members.filter(({ name }) => members.some((old) => old.name === name))).toHaveLength(1);
  for (const member of after.members) expect(await valuesOn(torn, member)).toEqual(intact);
}, 600_000);

test('a verified backup decides between a damaged leader and the only other member', async () => {
  const backups = proving(() => cloud, tied);
  await cloud.create(tied);
  await writeSome(tied, 'a');
  expect(await backups.now('backups')).toMatchObject({ state: 'succeeded' });
  expect(await backups.now('drill')).toMatchObject({ state: 'succeeded' });
  const { members } = await calm(cloud, tied);
  const [leader, lost] = [
    members.find(({ isLeader }) => isLeader)!,
    members.find(({ isLeader }) => !isLeader)!,
  ];
  await corrupt(leader);
  await cloud.cloud.hurt.act({ do: 'stop-task', member: lost.name, hard: true });
  // The replacement of the lost member is compared with the others, so no compaction is needed.
  const after = await until(
    'the damaged leader to be replaced',
    async () => {
      const now = await calm(cloud, tied);
      return now.members.every(({ name }) => name !== leader.name) && now;
    },
    { deadlineMs: 300_000 },
  );
  expect((await lines(tied)).join('\n')).toMatch(/is kept: the verified backup \w+ has the same data/);
  for (const member of after.members) expect(await valuesOn(tied, member)).toEqual(intact);
}, 600_000);

test.each([
  ['one intact member', 1, 'the same'],
  ['both intact members', 2, 'a new'],
])(
  'etcd restarts on %s beside a damaged one, which is evicted without an operator',
  async (_who, count, cluster) => {
    if (count === 1) await cloud.create(restarted);
    await writeSome(restarted, 'a');
    const before = await calm(cloud, restarted);
    const [damaged, ...others] = before.members.toSorted((a, b) => Number(b.isLeader) - Number(a.isLeader));
    await corrupt(damaged);
    await Promise.all(
      others.slice(0, count).map(({ name }) => cloud.cloud.hurt.act({ do: 'kill-member', member: name })),
    );
    const after = await until(
      'the damaged member to be replaced',
      async () => {
        const now = await calm(cloud, restarted);
        return now.members.every(({ name }) => name !== damaged.name) && now;
      },
      { deadlineMs: 180_000 },
    );
    expect(after.clusterId === before.clusterId ? 'the same' : 'a new').toBe(cluster);
    expect((await lines(restarted)).filter((line) => /CORRUPT|An operator has to/.test(line))).toEqual([]);
    for (const member of after.members) expect(await valuesOn(restarted, member)).toEqual(intact);
  },
  600_000,
);
