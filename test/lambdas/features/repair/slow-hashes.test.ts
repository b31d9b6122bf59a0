import { expect, test } from 'vitest';
import { StillRunningError } from '../../../../contracts/lib/errors.ts';
import { trustMember } from '../../../../lambdas/features/1-cluster/consistency/routes.ts';
import { ownerApi } from '../../../simulation/owner-api.ts';
import { healed, record, started } from './world.ts';

/** A tenant with one damaged follower, for which the alarm is raised. */
async function disputed(options = {}) {
  const world = await started(options, { volume: 'ebs' });
  await world.settle(900);
  const raft = world.members.rafts.at(-1);
  const [leader, damaged] = [true, false].map((leads) =>
    world.members.all().find(({ disk }) => disk && (disk === raft.leader) === leads),
  );
  world.members.damage(damaged);
  raft.compareHashes();
  await world.dispatcher.enqueue('acme', 'sweep');
  return { world, raft, leader: leader.task, damaged: damaged.task };
}

test('slow hashes that end at different times decide a dispute', async () => {
  const { world, raft, damaged } = await disputed({ dataBytes: 2 ** 29 });
  const hashKv = world.members.hashKv.bind(world.members);
  const beginsAt = world.clock.nowMs + 12_000;
  world.members.hashKv = (target, revision) =>
    target.ip === damaged.ip && world.clock.nowMs < beginsAt
      ? Promise.reject(new StillRunningError('busy'))
      : hashKv(target, revision);
  await world.settle(60);
  expect(raft.corruptAlarm).toBe(false);
  expect((await record(world)).members[damaged.memberName]?.state).not.toBe('voting');
});

test.each([
  ['never end', () => Promise.reject(new StillRunningError('busy'))],
  [
    'are of different compactions',
    async ({ ip }, hashRevision) => ({
      hash: 1,
      hashRevision,
      compactRevision: Number(ip.split('.').join('')),
    }),
  ],
])('if the hashes %s, an operator is asked, and "trust" ends the dispute', async (_what, hashKv) => {
  const { world, raft, leader } = await disputed();
  world.members.hashKv = hashKv;
  await world.settle(700);
  const { items } = await world.store.listOperations('acme', { limit: 1 });
  expect(items[0].message).toContain('nanny trust acme MEMBER');
  expect(raft.newest().size).toBe(3);

  const api = ownerApi({ ...world, tenantId: 'acme', bucket: world.members.bucket, complain: expect.fail });
  await api(trustMember, { params: { member: leader.memberName } });
  await world.until(() => !raft.corruptAlarm, 90);
  expect(raft.corruptAlarm).toBe(false);
  delete world.members.hashKv;
  await world.until(healed(world), 300);
  expect(await healed(world)()).toBe(true);
  expect(Object.keys((await record(world)).members)).toContain(leader.memberName);
});
