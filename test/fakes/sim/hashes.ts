import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import type { HashKvAnswer } from '../../../contracts/wire/admin.ts';
import { quorumOf } from '../../../lambdas/model/members.ts';
import type { Disk } from './disk.ts';
import type { SimMember } from './sim-member.ts';

/** Hash of all keys at a revision. etcd's HashKV and a worker have the same hash for the same data. */
export const hashAt = (revision: number, damage = 0): number => (revision % 1_000) + damage * 1_000;

/**
 * The members that the leader's comparison of hashes names in a CORRUPT alarm: those outside the majority of all
 * members, or `0` if there is no majority (`checkPeerHashes` in etcd's server/etcdserver/corrupt.go).
 * @param answering the leader and the members that it reaches
 */
export function namedAsCorrupt(answering: readonly Disk[], members: number): string[] {
  const groups = [...Map.groupBy(answering, ({ damage }) => damage).values()];
  if (groups.length < 2) return [];
  const majority = groups.find(({ length }) => length >= quorumOf(members));
  return majority ? answering.filter((disk) => !majority.includes(disk)).map(({ etcdId }) => etcdId) : ['0'];
}

/**
 * An etcd that starts on existing data exits if any peer has another hash at its revision, whichever of the two is
 * damaged (`InitialCheck` in etcd's server/etcdserver/corrupt.go).
 */
export const failsInitialCheck = (disk: Disk, peers: readonly Disk[]): boolean =>
  disk.log.length > 0 && peers.some(({ damage, writes }) => damage !== disk.damage && writes >= disk.writes);

/** The answer, unless a fault makes this one hash wrong. */
export function asComputed<T extends { hash: number }>(
  member: { wrongHash?: 'next' | 'given' },
  answer: T,
): T {
  if (member.wrongHash !== 'next') return answer;
  member.wrongHash = 'given';
  return { ...answer, hash: 2 ** 32 - 1 - answer.hash };
}

/** As in node-image/src/hash/member-hashes.ts. */
export function hashOfCopy({ raft, disk }: SimMember, revision: number): HashKvAnswer {
  const { compactedAtStop: compactRevision, writes, damage } = disk!;
  if (revision < compactRevision || revision > raft!.baseRevision + writes)
    throw new ControlPlaneError('no-such-revision', 'the database does not have that revision');
  return { hash: hashAt(revision, damage), hashRevision: revision, compactRevision };
}
