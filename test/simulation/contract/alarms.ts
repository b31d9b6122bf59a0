import { expect, test } from 'vitest';
import { fence, outcomeOf } from './operator.ts';
import type { Scene } from './scene.ts';
import type { Member } from './testbed.ts';

export function alarms(scene: Scene): void {
  let members: Member[];
  let leader: Member;

  const alarmsOn = async (member: Member) =>
    (await scene.operator.seen(member, (status) => status.alarms.length > 0)).alarms;

  async function compact(): Promise<void> {
    await scene.nannies.compact(leader, fence, await scene.operator.revisionOf(leader));
  }

  // `quotaAlarmer.check` in etcdserver/api/v3rpc/quota.go. /readyz ignores NOSPACE (etcdserver/api/etcdhttp/health.go).
  test('NOSPACE stops writes through every member, and all of them report it and stay ready', async () => {
    const { bed, operator } = scene;
    members = await operator.found(3);
    [leader] = members;
    await bed.fill(leader);
    const named = { etcdId: await operator.idOf(leader), alarm: 'NOSPACE' };
    for (const member of members) {
      const status = await operator.seen(member, (s) =>
        s.alarms.some(({ etcdId }) => etcdId === named.etcdId),
      );
      expect(status.alarms).toContainEqual(named);
      expect([status.etcd.state, await bed.write(member)]).toEqual(['ready', false]);
    }
  });

  test('NOSPACE returns with the next write if it is disarmed while the database is full', async () => {
    const { bed, nannies, operator } = scene;
    expect((await nannies.disarm(leader, fence)).disarmed).toBeGreaterThan(0);
    await operator.seen(leader, (status) => status.alarms.length === 0);
    expect(await bed.write(leader)).toBe(false);
    expect((await alarmsOn(leader))[0]!.alarm).toBe('NOSPACE');
  });

  test('writes resume after a compaction, a defragmentation of each member and a disarm', async () => {
    const { bed, nannies, operator } = scene;
    await compact();
    for (const member of members) {
      await nannies.defragment(member, fence);
      await operator.seen(member, ({ self }) => self !== undefined && self.dbSize < 1_000_000);
    }
    expect(await bed.write(leader)).toBe(false);
    await nannies.disarm(leader, fence);
    expect(await bed.write(leader)).toBe(true);
    expect(await nannies.disarm(leader, fence)).toEqual({ disarmed: 0 });
  });

  // `checkPeerHashes` in etcdserver/corrupt.go, etcdserver/apply/corrupt.go, and `data_corruption` in /readyz.
  test('after a compaction, CORRUPT names the member that differs, and no member is ready or takes writes', async () => {
    const { bed, operator } = scene;
    const damaged = members[2]!;
    await operator.hashOf(damaged, await operator.revisionOf(leader));
    await bed.damage(damaged);
    await operator.write(leader);
    await compact();
    const expected = [{ etcdId: await operator.idOf(damaged), alarm: 'CORRUPT' }];
    for (const member of members) {
      expect(await alarmsOn(member)).toEqual(expected);
      expect((await operator.inState(member, 'not-ready')).view!.linearizable).toBe(true);
      expect(await bed.write(member)).toBe(false);
    }
    expect(await outcomeOf(compact())).toBe('refused: etcd-refused');
  });

  test('a member can be removed under CORRUPT, and the others take writes after the disarm', async () => {
    const { bed, nannies, operator } = scene;
    const damagedId = await operator.idOf(members.pop()!);
    expect(await operator.retried(() => nannies.removeMember(leader, fence, damagedId))).toBe('ok');
    expect(await bed.write(leader)).toBe(false);
    expect(await nannies.disarm(leader, fence)).toEqual({ disarmed: 1 });
    for (const member of members) {
      await operator.ready(member);
      await operator.write(member);
    }
  });

  test('a nanny can raise CORRUPT, which stops writes through every member until it is disarmed', async () => {
    const { bed, nannies, operator } = scene;
    await nannies.raiseCorrupt(leader, fence);
    for (const member of members) {
      expect(await alarmsOn(member)).toEqual([{ etcdId: '0', alarm: 'CORRUPT' }]);
      expect(await bed.write(member)).toBe(false);
    }
    expect(await nannies.disarm(leader, fence)).toEqual({ disarmed: 1 });
    await operator.write(leader);
  });
}
