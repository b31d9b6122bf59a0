import type { SimMember } from '../fakes/sim/sim-member.ts';
import type { JudgeWorld } from './judge-world.ts';

/** A client notices work that takes longer than this. */
const noticedMs = 1_000;
/** Only a faulty disk makes work on less data take that long, and no plan can know that beforehand. */
const largeBytes = 64 * 2 ** 20;

/**
 * Routine work must not stop a tenant that has a member to spare: no member blocks while clients can reach it, and no two
 * are out of service at once. While an alarm refuses all writes, the quickest way is the right one.
 * @returns the violation, if this work is one
 */
export function harmOf({ nodes }: JudgeWorld, node: SimMember, work: string, ms: number): string | undefined {
  const [raft, disk, { memberName }] = [node.raft!, node.disk!, node.task];
  const voters = nodes()
    .all()
    .filter((other) => other.raft === raft && raft.newest().get(other.disk!.etcdId)?.isLearner === false);
  if (voters.length < 3 || !voters.includes(node) || raft.alarms.length > 0) return undefined;
  // A quarantine is no routine work: all members whose data is suspect stop serving at once.
  if (work === 'restart' && node.quarantined) return undefined;
  const busy = voters.find((other) => other !== node && other.listens && other.maintenance);
  if (busy) return `routine work takes ${memberName} and ${busy.task.memberName} out of service at once`;
  const hasClients = work !== 'restart' && !disk.gated;
  return hasClients && ms > noticedMs && raft.inUse > largeBytes
    ? `routine work stops the clients of ${memberName}: a ${work} of ${Math.round(ms / 1_000)} s`
    : undefined;
}
