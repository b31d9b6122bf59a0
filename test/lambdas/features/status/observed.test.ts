import { beforeEach, expect, test } from 'vitest';
import { tenantLines } from '../../../../cli/terminal/show-tenant.ts';
import { outOfMemoryPhrase } from '../../../../contracts/etcd/memory.ts';
import { tenantDocument } from '../../../../lambdas/api-kit/tenant-document.ts';
import { withStoppedTasks } from '../../../../lambdas/features/3-maintenance/membership/stopped-tasks.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { withNextSteps } from '../../../console/documents.ts';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';

let world: World;
beforeEach(async () => {
  world = new World();
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  await world.settle(90);
});

const record = async () => (await world.store.get('acme'))!;
const shown = (tenant: TenantRecord) => {
  const now = world.clock.now();
  return tenantLines(withNextSteps(tenantDocument(tenant, { namespaceName: 'internal' }, [], now)), now).join(
    '\n',
  );
};

test('conditions about etcd are Unknown while only the nannies answer', async () => {
  world.members.alter = ({ self: _self, view: _view, ...status }) => status;
  await world.look('acme', 'sweep');
  const { conditions } = (await record()).status;
  for (const type of ['SpaceAvailable', 'ClusterIdConsistent'])
    expect(conditions).toContainEqual(expect.objectContaining({ type, status: 'Unknown' }));
});

test('a kill for lack of memory is on the timeline, and in nanny get after etcd has restarted', async () => {
  const { memberName } = world.ecs.alive('acme')[0]!;
  const reason = `etcd ${outOfMemoryPhrase} (SIGKILL), with 29,572 watchers and a database of 20 MiB`;
  const lastExit = { at: world.clock.now().toISOString(), code: null, signal: 'SIGKILL', reason };
  world.members.alter = (status) =>
    status.memberName === memberName ? { ...status, etcd: { ...status.etcd, lastExit } } : status;
  await world.members.report(memberName);
  await world.settle(600);
  const { items } = await world.store.listEvents('acme', { limit: 100 });
  expect(items.filter(({ message }) => message.includes(reason))).toHaveLength(1);
  expect(shown(await record())).toContain(reason);
});

test.each([
  ['OutOfMemoryError: Container killed due to memory usage', true],
  ['Essential container in task exited', false],
])('a task that stops with "%s" has run out of memory: %s', async (stoppedReason, isNamed) => {
  const { taskArn } = world.ecs.alive('acme')[0]!;
  const task = { taskArn, lastStatus: 'STOPPED', desiredStatus: 'STOPPED', stoppedReason };
  const text = shown(withStoppedTasks(await record(), [task])!);
  expect(/ran out of memory.*database of/.test(text)).toBe(isNamed);
});

test.each([
  { state: 'backing-off', restarts: 1, ageSeconds: 0, isCause: true },
  { state: 'data-lost', restarts: 0, ageSeconds: 3_600, isCause: true },
  { state: 'starting', restarts: 3, ageSeconds: 20, isCause: true },
  { state: 'starting', restarts: 1, ageSeconds: 20, isCause: false },
  { state: 'starting', restarts: 3, ageSeconds: 3_600, isCause: false },
  { state: 'stopped', restarts: 1, ageSeconds: 3_600, isCause: false },
])(
  'etcd is $state after $restarts restarts: an exit $ageSeconds s ago is given as the cause: $isCause',
  async ({ state, restarts, ageSeconds, isCause }) => {
    const { memberName } = world.ecs.alive('acme')[0]!;
    const at = new Date(world.clock.now().getTime() - ageSeconds * 1_000).toISOString();
    const lastExit = { at, code: null, signal: 'SIGKILL', reason: 'etcd was ended by SIGKILL' };
    world.members.alter = (status) =>
      status.memberName === memberName ? { ...status, etcd: { state, restarts, lastExit } } : status;
    await world.members.report(memberName);
    expect((await record()).members[memberName]).toMatchObject({
      seen: { problem: isCause ? `etcd is ${state}: ${lastExit.reason}` : `etcd is ${state}` },
    });
  },
);
