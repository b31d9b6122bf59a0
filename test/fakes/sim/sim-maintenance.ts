import { defragmentLimitMs, restartLimitMs } from '../../../contracts/etcd/maintenance.ts';
import type { SimMember } from './sim-member.ts';
import type { VirtualClock } from './virtual-clock.ts';

// The planned work that a nanny reports, as in node-image/src/member/service.ts.

export function beginMaintenance(member: SimMember, work: 'restart' | 'defragmentation', now: number): void {
  const servesUnderAlarm = member.disk!.answers && member.raft!.corruptAlarm;
  if (member.state !== 'ready' && !servesUnderAlarm) return;
  const { dbSize } = member.disk!;
  const limitMs = restartLimitMs(dbSize) + (work === 'restart' ? 0 : defragmentLimitMs(dbSize));
  member.maintenance ??= { work, until: now + limitMs, isWorking: work !== 'restart' };
}

/** Ends the maintenance if etcd is ready again or has failed, and an order of the control plane when it expires. */
export function updateMaintenance(member: SimMember, now: number): void {
  const { maintenance, outUntil, state, disk, raft } = member;
  if (outUntil !== undefined && (now >= outUntil || state === 'stopped')) delete member.outUntil;
  if (maintenance !== undefined) {
    const isReady = disk!.answers && (state === 'ready' || raft!.corruptAlarm);
    const hasFailed = !['starting', 'ready', 'not-ready'].includes(state) || now >= maintenance.until;
    if (hasFailed || (isReady && !maintenance.isWorking)) delete member.maintenance;
  }
  // The gate changes only when etcd starts.
  if (disk && !disk.up) disk.gated = isOrderedOut(member) || (disk.gated && isWorking(member));
}

export const isOrderedOut = ({ outUntil, quarantined }: SimMember): boolean =>
  outUntil !== undefined || quarantined === true;

const isWorking = ({ maintenance }: SimMember): boolean => maintenance?.isWorking === true;

/** After its work or an order that has expired, a nanny restarts etcd to open the gate, once the others are a quorum. */
export async function reopenWhenSpare(member: SimMember, clock: VirtualClock, restart: () => void) {
  for (; member.listens && member.disk?.gated; await clock.sleep(5_000)) {
    const [raft, disk] = [member.raft!, member.disk];
    if ((member.outUntil ?? 0) > clock.now().getTime() || member.quarantined || isWorking(member)) return;
    const voters = [...disk.config.values()].filter(({ isLearner }) => !isLearner).length;
    const serving = raft
      .peersOf(disk)
      .filter((peer) => raft.linearizable(peer) && !peer.gated && !peer.isLearner);
    if (member.state === 'ready' && (voters === 1 || serving.length > voters / 2)) return restart();
  }
}

/** A nanny does this before it stops etcd (node-image/src/member/leadership.ts). It finds no peer behind a closed gate. */
export function handOverLeadership({ raft, disk }: SimMember): void {
  if (disk === undefined || raft?.leader !== disk) return;
  const successor = raft
    .peersOf(disk)
    .find((peer) => !peer.gated && !peer.isLearner && !peer.behind && raft.linearizable(peer));
  if (successor) raft.moveLeader(disk, successor.etcdId);
}
