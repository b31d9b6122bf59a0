import { expect, test } from 'vitest';
import { fence, firstWrites, outcomeOf } from './operator.ts';
import type { Scene } from './scene.ts';
import type { Member } from './testbed.ts';

const unknownId = 'abcdef0123456789';

export function membership(scene: Scene): void {
  let leader: Member;
  let second: Member;
  let third: Member;
  let learner: Member;
  let learnerId: string;
  let foundedAt: number;

  /** Kills a voter. @returns its id, once the leader has noticed */
  async function lose(member: Member): Promise<string> {
    const etcdId = await scene.operator.idOf(member);
    await scene.bed.kill(member);
    await scene.operator.seen(leader, ({ view }) =>
      view?.members.some((m) => m.etcdId === etcdId && !m.reachable),
    );
    return etcdId;
  }

  test('the founders agree on the cluster, its voters and a revision that counts the writes', async () => {
    const { bed, operator } = scene;
    foundedAt = bed.now();
    const members = await operator.found(3);
    [leader, second, third] = members;
    const { clusterId, etcdId } = (await operator.ready(leader)).self!;
    for (const member of members) {
      const { self, view } = await operator.seen(member, (s) => s.self?.revision === 1 + firstWrites);
      expect(self).toMatchObject({ clusterId, leader: etcdId, isLearner: false });
      expect(view!.members.map(({ name, isLearner }) => [name, isLearner]).sort()).toEqual(
        members.map(({ name }) => [name, false]).sort(),
      );
    }
  });

  // `HealthInterval` and `mayAddMember` in etcdserver/server.go.
  test('a learner is added only after the voters have been connected for 5 s', async () => {
    const { bed, nannies, operator } = scene;
    learner = await bed.launch();
    const add = () => nannies.addLearner(leader, fence, learner.peerUrl);
    learnerId = (await operator.until('the addition', add)).etcdId;
    expect(bed.now() - foundedAt).toBeGreaterThanOrEqual(5_000);
    expect(await add()).toEqual({ etcdId: learnerId });
  });

  // `isLearnerReady` in etcdserver/server.go.
  test('a learner that has not started is listed without a name, and is not promoted', async () => {
    const { nannies, operator } = scene;
    const { view } = await operator.seen(leader, (status) => status.view?.members.length === 4);
    const listed = view!.members.find(({ etcdId }) => etcdId === learnerId);
    expect(listed).toMatchObject({
      name: '',
      peerUrls: [learner.peerUrl],
      clientUrls: [],
      isLearner: true,
      reachable: false,
    });
    expect(listed!.isPeerPortOpen).toBeUndefined();
    expect(await outcomeOf(nannies.promote(leader, fence, learnerId))).toBe('retry: learner-not-ready');
  });

  // `ValidateConfigurationChange` in etcdserver/api/membership/cluster.go.
  test('a second learner, an address that is taken and an unknown member are refused', async () => {
    const { bed, nannies } = scene;
    const { peerUrl } = await bed.launch();
    expect({
      second: await outcomeOf(nannies.addLearner(leader, fence, peerUrl)),
      add: await outcomeOf(nannies.addLearner(leader, fence, second.peerUrl)),
      update: await outcomeOf(nannies.updateMember(leader, fence, learnerId, second.peerUrl)),
      promoteUnknown: await outcomeOf(nannies.promote(leader, fence, unknownId)),
      removeUnknown: await outcomeOf(nannies.removeMember(leader, fence, unknownId)),
      updateUnknown: await outcomeOf(nannies.updateMember(leader, fence, unknownId, peerUrl)),
    }).toEqual({
      second: 'refused: too-many-learners',
      add: 'refused: peer-url-exists',
      update: 'refused: peer-url-exists',
      promoteUnknown: 'refused: member-not-found',
      removeUnknown: 'refused: member-not-found',
      updateUnknown: 'refused: member-not-found',
    });
  });

  // `isRPCSupportedForLearner` in etcdserver/api/v3rpc/util.go.
  test('a learner has the data and reports its own status and hash, but answers no other call', async () => {
    const { bed, nannies, operator } = scene;
    await operator.join(learner, [leader, second, third]);
    const { self, view } = await operator.seen(learner, (s) => s.etcd.state === 'learner' && s.self);
    expect(self).toMatchObject({ etcdId: learnerId, revision: 1 + firstWrites });
    await operator.seen(leader, (status) => status.view?.members.some((each) => each.isPeerPortOpen));
    expect({
      view,
      write: await bed.write(learner),
      hash: await outcomeOf(nannies.hashKv(learner, 2)),
      promote: await outcomeOf(nannies.promote(learner, fence, learnerId)),
      disarm: await outcomeOf(nannies.disarm(learner, fence)),
    }).toEqual({
      view: undefined,
      write: false,
      hash: 'ok',
      promote: 'refused: etcd-refused',
      disarm: 'refused: etcd-refused',
    });
  });

  // `MoveLeader` in etcdserver/api/v3rpc/maintenance.go and in etcdserver/server.go.
  test('only the leader hands over leadership, and only to a voter', async () => {
    const { nannies, operator } = scene;
    [leader, second, third] = await operator.leaderFirst([leader, second, third]);
    const secondId = await operator.idOf(second);
    expect({
      byFollower: await outcomeOf(nannies.moveLeadership(third, fence, secondId)),
      toLearner: await outcomeOf(nannies.moveLeadership(leader, fence, learnerId)),
      toUnknown: await outcomeOf(nannies.moveLeadership(leader, fence, unknownId)),
      toVoter: await outcomeOf(nannies.moveLeadership(leader, fence, secondId)),
    }).toEqual({
      byFollower: 'retry: not-leader',
      toLearner: 'refused: etcd-refused',
      toUnknown: 'refused: etcd-refused',
      toVoter: 'ok',
    });
    await operator.seen(third, ({ self }) => self?.leader === secondId);
    [leader, second] = [second, leader];
  });

  test('a promoted learner takes writes, and the promotion may be repeated', async () => {
    const { bed, nannies, operator } = scene;
    await operator.promote(learner, second);
    expect((await operator.ready(learner)).self!.isLearner).toBe(false);
    expect(await bed.write(learner)).toBe(true);
    expect(await outcomeOf(nannies.promote(leader, fence, learnerId))).toBe('ok');
  });

  // `isConnectedToQuorumAfterAddingNewMemberSince` in etcdserver/util.go.
  test('three of four voters add a learner, because they are a majority of five', async () => {
    const { bed, nannies, operator } = scene;
    await lose(learner);
    const { peerUrl } = await bed.launch();
    const { etcdId } = await operator.until('the addition', () => nannies.addLearner(leader, fence, peerUrl));
    expect(await outcomeOf(nannies.removeMember(leader, fence, etcdId))).toBe('ok');
    expect(await outcomeOf(nannies.removeMember(leader, fence, learnerId))).toBe('ok');
  });

  // `mayAddMember` and `mayRemoveMember` in etcdserver/server.go.
  test('two of three voters accept no change except the removal of the third', async () => {
    const { bed, nannies, operator } = scene;
    const thirdId = await lose(third);
    expect({
      add: await outcomeOf(nannies.addLearner(leader, fence, (await bed.launch()).peerUrl)),
      addTaken: await outcomeOf(nannies.addLearner(leader, fence, third.peerUrl)),
      removeLive: await outcomeOf(nannies.removeMember(leader, fence, await operator.idOf(second))),
      removeLost: await outcomeOf(nannies.removeMember(leader, fence, thirdId)),
    }).toEqual({
      add: 'retry: unhealthy-cluster',
      addTaken: 'retry: unhealthy-cluster',
      removeLive: 'retry: unhealthy-cluster',
      removeLost: 'ok',
    });
  });

  // `IsReadyToRemoveVotingMember` in etcdserver/api/membership/cluster.go.
  test('a running member that is removed ends, and the last voter cannot be removed', async () => {
    const { bed, nannies, operator } = scene;
    const secondId = await operator.idOf(second);
    expect(await operator.retried(() => nannies.removeMember(leader, fence, secondId))).toBe('ok');
    expect(await operator.inState(second, 'removed')).not.toHaveProperty('self');
    const last = nannies.removeMember(leader, fence, await operator.idOf(leader));
    expect(await outcomeOf(last)).toBe('retry: unhealthy-cluster');
    expect(await bed.write(leader)).toBe(true);
  });
}
