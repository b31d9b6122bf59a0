import { describe, expect, test } from 'vitest';
import type { EtcdStatus, MemberSeen } from '../../../../contracts/wire/admin.ts';
import type { EtcdClient } from '../../../../node-image/src/etcd/client.ts';
import { transferLeadership } from '../../../../node-image/src/member/leadership.ts';
import type { Observation } from '../../../../node-image/src/observe/observer.ts';

const status = (etcdId: string, leader: string, raftAppliedIndex = 100) =>
  ({ etcdId, leader, raftAppliedIndex }) as EtcdStatus;
const seen = (etcdId: string, more: Partial<MemberSeen> = {}): MemberSeen =>
  ({ etcdId, name: `m${etcdId}`, isLearner: false, reachable: true, ...more }) as MemberSeen;

async function stopWith(own: EtcdStatus | Error, members: MemberSeen[] = []) {
  const moved: unknown[] = [];
  let looks = 0;
  const etcd = {
    status: async () => {
      if (own instanceof Error) throw own;
      return own;
    },
    call: async (_method: string, request: unknown) => void moved.push(request),
  } as unknown as EtcdClient;
  const look = async (): Promise<Observation> => {
    looks += 1;
    return { alarms: [], view: { clusterId: 'c', linearizable: true, members } };
  };
  const log = { info() {}, warn() {}, error() {} };
  return { isLed: await transferLeadership(look, () => etcd, log), moved, looks };
}

describe('before a member stops', () => {
  test('a leader gives leadership to the voter that is furthest along', async () => {
    const members = [
      seen('1', { status: status('1', '1') }),
      seen('2', { status: status('2', '1', 90) }),
      seen('3', { status: status('3', '1', 95) }),
      seen('4', { status: status('4', '1', 99), isLearner: true }),
      seen('5', { reachable: false }),
    ];
    expect(await stopWith(status('1', '1'), members)).toMatchObject({
      isLed: true,
      moved: [{ targetId: '3' }],
    });
  });

  test('a follower asks no other member, because waiting for a lost one takes time', async () => {
    expect(await stopWith(status('2', '1'))).toEqual({ isLed: true, moved: [], looks: 0 });
  });

  test('a member without a leader says so: requests of its clients will never be answered', async () => {
    expect(await stopWith(status('2', '0'))).toEqual({ isLed: false, moved: [], looks: 0 });
  });

  test('an etcd that does not answer gets all the time that a stop may take', async () => {
    expect(await stopWith(new Error('deadline exceeded'))).toMatchObject({ isLed: true, moved: [] });
  });
});
