import { alarmActions, alarmTypes } from '../../../contracts/etcd/alarms.ts';
import type { HashKvAnswer } from '../../../contracts/wire/admin.ts';
import type { EtcdClient } from '../etcd/client.ts';
import { EtcdError } from '../etcd/errors.ts';
import { summarizeLeases } from '../etcd/lease-summary.ts';

/** A database can reach 8 GB, and its disk may be slow. On a fast disk, hashing takes 2 s per GB. */
const hashTimeoutMs = 30 * 60_000;
const statusTimeoutMs = 2_000;
const downgradeActions = { validate: 0, enable: 1, cancel: 2 };

/**
 * Returns the existing learner if one has this address, because the caller may have crashed after its first attempt.
 */
export async function addLearner(etcd: EtcdClient, peerUrl: string): Promise<{ etcdId: string }> {
  try {
    const { member } = await etcd.call('memberAdd', { peerUrls: [peerUrl], isLearner: true });
    if (member === undefined) throw new Error('etcd added a member but did not say which');
    return { etcdId: member.id };
  } catch (error) {
    const mayExistAlready =
      error instanceof EtcdError && ['peer-url-exists', 'too-many-learners', 'timeout'].includes(error.code);
    if (!mayExistAlready) throw error;
    const { members } = await etcd.members(true, 2_000);
    const existing = members.find((member) => member.isLearner && member.peerUrls.includes(peerUrl));
    if (existing === undefined) throw error;
    return { etcdId: existing.id };
  }
}

/** Does nothing if the member is already a voter. */
export async function promote(etcd: EtcdClient, etcdId: string): Promise<object> {
  try {
    await etcd.call('memberPromote', { id: etcdId });
  } catch (error) {
    if (!(error instanceof EtcdError) || error.code !== 'not-learner') throw error;
  }
  return {};
}

/**
 * etcd does not sync its log when only the commit index has changed (`MustSync` in etcd-io/raft, node.go). If the last
 * member were killed before the next write, it would find the removal uncommitted and wait for the removed member's
 * vote. Listing the alarms goes through Raft and changes nothing, so it writes the commit index to disk.
 */
export async function removeMember(etcd: EtcdClient, etcdId: string): Promise<object> {
  await etcd.call('memberRemove', { id: etcdId });
  // The removal has succeeded even if this fails, for example because this member has removed itself.
  await etcd.call('alarm', { action: alarmActions.get }, statusTimeoutMs).catch(() => undefined);
  return {};
}

/** etcd itself names the member 0 if no majority shows who is damaged (`checkPeerHashes` in server/etcdserver/corrupt.go). */
export async function raiseCorrupt(etcd: EtcdClient, memberId = '0'): Promise<object> {
  await etcd.call('alarm', { action: alarmActions.activate, memberId, alarm: alarmTypes.CORRUPT });
  return {};
}

export async function disarm(etcd: EtcdClient): Promise<{ disarmed: number }> {
  const { alarms } = await etcd.call('alarm', { action: alarmActions.get });
  for (const { memberId, alarm } of alarms) {
    await etcd.call('alarm', { action: alarmActions.deactivate, memberId, alarm });
  }
  return { disarmed: alarms.length };
}

/**
 * The hash of all keys up to this revision, as this member has them. The member's clients wait meanwhile.
 * @throws EtcdError `future-revision` when the member has not applied that revision yet
 */
export async function hashKv(etcd: EtcdClient, revision: number): Promise<HashKvAnswer> {
  const answer = await etcd.call('hashKv', { revision: String(revision) }, hashTimeoutMs);
  const hashRevision = Number(answer.hashRevision);
  // A range from the key 0 to the key 0 means all keys.
  const all = Buffer.from([0]);
  // Serializable, because hashes are also compared while the cluster has no quorum.
  const range = { key: all, rangeEnd: all, revision: String(revision), countOnly: true, serializable: true };
  const counted = await etcd.call('range', range, hashTimeoutMs).catch(() => undefined);
  return {
    ...(counted && { keys: Number(counted.count) }),
    hash: answer.hash,
    // etcd 3.5 omits it from the response.
    hashRevision: hashRevision === 0 ? revision : hashRevision,
    compactRevision: Number(answer.compactRevision),
  };
}

export async function leasesAndAuth(
  etcd: EtcdClient,
): Promise<Pick<HashKvAnswer, 'leases' | 'authRevision'>> {
  const [{ leases }, auth] = await Promise.all([etcd.call('leaseList', {}), etcd.call('authStatus', {})]);
  return { leases: summarizeLeases(leases.map(({ id }) => id)), authRevision: Number(auth.authRevision) };
}

/** Does nothing if the downgrade is already enabled for this version, or already cancelled. */
export async function downgrade(
  etcd: EtcdClient,
  action: 'validate' | 'enable' | 'cancel',
  version: string,
): Promise<object> {
  try {
    await etcd.call('downgrade', { action: downgradeActions[action], version });
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    if (action === 'cancel' && error.code === 'no-downgrade') return {};
    if (action !== 'enable' || error.code !== 'downgrade-running') throw error;
    const { downgrade: running } = await etcd.statusAndDowngrade(statusTimeoutMs);
    if (running?.targetVersion !== version) throw error;
  }
  return {};
}
