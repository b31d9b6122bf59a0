import { release } from '../../../contracts/release.ts';
import type { MemberSeen, NannyStatus } from '../../../contracts/wire/admin.ts';
import { slowWindowsOf } from '../../../contracts/wire/probes.ts';
import { copyOfUsers } from './copy-of-users.ts';
import type { Disk, Entry } from './disk.ts';
import type { Raft } from './raft.ts';
import type { Snapshot } from './sim-bucket.ts';
import { isOrderedOut } from './sim-maintenance.ts';
import { refusesToStart, type SimMember } from './sim-member.ts';
import type { SimShipping } from './sim-shipping.ts';

export interface StatusWorld {
  readonly hidesLatencies: boolean;
  readonly shipping: SimShipping;
  readonly ofDisk: (disk: Disk) => SimMember | undefined;
  /** The member whose running task has this peer URL. */
  readonly at: (peerUrl: string) => SimMember | undefined;
  readonly reaches: (other: SimMember) => boolean;
  readonly storageVersion: (raft: Raft) => string;
}

/**
 * One entry of the simulated log stands for this many entries of etcd's, so a member that is one behind is far behind.
 */
const entries = 1_000;

/** The state that results if every entry of the log is applied, committed or not, as in a recovery from a disk. */
export function wholeLogOf(raft: Raft, disk: Disk): Required<Omit<Snapshot, 'storage'>> {
  const revisionsIn = (log: readonly Entry[]): number =>
    log.reduce((sum, { write, revisions = 1 }) => sum + (write === undefined ? 0 : revisions), 0);
  const tail = disk.log.slice(disk.commit);
  const voters = [...disk.config.values()].filter(({ isLearner }) => !isLearner);
  // Not zero if a test has set how far this member is.
  const offset = disk.writes - revisionsIn(disk.log.slice(0, disk.commit));
  const database = {
    content: raft.content(disk),
    revision: raft.baseRevision + disk.writes,
    bytes: disk.dbSize,
  };
  return {
    content: [...database.content, ...tail.flatMap(({ write }) => write ?? [])],
    revision: database.revision + revisionsIn(tail),
    log: { term: disk.lastTerm, index: disk.log.length * entries + offset, uncommitted: tail.length },
    voters: Math.max(1, voters.length - tail.filter(({ change }) => change).length),
    startsAlone: disk.startsAlone,
    isEmpty: disk.isEmpty,
    isLogDamaged: disk.isLogDamaged,
    database,
    damage: disk.damage,
    leaseIds: raft.leaseIds,
    users: copyOfUsers(raft.auth),
    alarms: raft.alarms,
  };
}

/** The status that a member's nanny reports. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
export function statusOf(member: SimMember, now: Date, world: StatusWorld): NannyStatus {
  const { task, boot, raft, disk } = member;
  const runs = raft && disk?.up;
  const probes = world.hidesLatencies ? undefined : member.probes;
  const state = member.lies === 'not-ready' && member.state === 'ready' ? 'not-ready' : member.state;
  return {
    at: now.toISOString(),
    tenantId: task.tenantId,
    memberName: task.memberName,
    release,
    incarnation: boot?.incarnation ?? 0,
    etcd: {
      state,
      restarts: member.restarts,
      ...(member.uncheckedStart && { uncheckedStart: member.uncheckedStart }),
      ...(member.exit && { lastExit: member.exit }),
    },
    alarms: alarmsOfSeed(member, now),
    ...(disk && { databaseFile: `${disk.etcdId}-${disk.defragmentations}` }),
    ...(member.reseed && { reseed: { incarnation: member.reseed.incarnation } }),
    ...(member.maintenance && { maintenance: member.maintenance.work }),
    ...(member.quarantined && { quarantined: true as const }),
    ...((isOrderedOut(member) || (disk?.gated && !member.maintenance)) && { outOfService: true as const }),
    ...(probes && { probes: probes.resultsAt(now.getTime()) }),
    ...(member.sealed && { sealed: member.sealed }),
    ...(refusesToStart(member) && { refusing: { revision: raft!.baseRevision + disk!.writes } }),
    ...(member.certificates && { certificates: member.certificates.status }),
    ...((member.failure === 'hung' || disk?.blocked) && { readProblem: '/readyz did not answer in time' }),
    ...(member.failure === 'disk-full' && { disk: { totalBytes: task.storageGiB * 2 ** 30, freeBytes: 0 } }),
    // While Status gets no answer, the nanny has no `self` and no alarms, and gets the member list from the peer port
    // (node-image/src/observe/observer.ts).
    ...(runs && { isAuthEnabled: raft.auth.isEnabled }),
    ...(runs && disk.answers && about(member, raft, disk, world)),
    ...(runs && !disk.answers && disk.config.has(disk.etcdId) && { view: viewOf(member, raft, disk, world) }),
    ...(runs && !disk.answers && !disk.config.has(disk.etcdId) && { view: initialView(member, raft) }),
    ...world.shipping.statusOf(member, now),
  };
}

/** As in node-image/src/member/recovery.ts. */
function alarmsOfSeed({ reseed }: SimMember, now: Date): NannyStatus['alarms'] {
  if (reseed === undefined || reseed.doneAt > now.getTime()) return [];
  return reseed.state.alarms?.filter(({ alarm }) => alarm === 'CORRUPT') ?? [];
}

function viewOf(
  member: SimMember,
  raft: Raft,
  disk: Disk,
  world: StatusWorld,
): NonNullable<NannyStatus['view']> {
  const linearizable = raft.linearizable(disk) && !disk.blocked;
  return {
    clusterId: raft.clusterId,
    linearizable: linearizable && !disk.isLearner,
    members: [...(linearizable ? raft.leader! : disk).config.values()].map((entry): MemberSeen => {
      const other = raft.disks.get(entry.etcdId);
      const its = other && world.ofDisk(other);
      const reachable =
        other !== undefined &&
        its !== undefined &&
        (other === disk ||
          (other.answers && !other.gated && world.reaches(its) && member.lies !== 'peers-gone'));
      const host = world.at(entry.peerUrl);
      const doesHostAnswer = host !== undefined && world.reaches(host);
      const isRefused = doesHostAnswer && !other?.up;
      return {
        etcdId: entry.etcdId,
        name: its === undefined ? '' : its.task.memberName,
        peerUrls: [entry.peerUrl],
        clientUrls: its === undefined ? [] : [`https://${its.task.ip}:2379`],
        isLearner: entry.isLearner,
        reachable,
        ...(entry.isLearner && !isRefused && { isPeerPortOpen: doesHostAnswer }),
      };
    }),
  };
}

/** What the peer port of a new member lists until it has applied the log: its `--initial-cluster`, all as voters. */
function initialView({ task, boot, disk }: SimMember, raft: Raft): NonNullable<NannyStatus['view']> {
  const listed = [...raft.newest().values()].filter(({ peerUrl }) => boot!.urls.includes(peerUrl));
  const others = listed.filter(({ etcdId }) => etcdId !== disk!.etcdId);
  return {
    clusterId: raft.clusterId,
    linearizable: false,
    members: [disk!, ...others].map(({ etcdId, peerUrl }) => ({
      etcdId,
      name: etcdId === disk!.etcdId ? task.memberName : '',
      peerUrls: [peerUrl],
      clientUrls: [],
      isLearner: false,
      reachable: false,
    })),
  };
}

function about(member: SimMember, raft: Raft, disk: Disk, world: StatusWorld) {
  const linearizable = raft.linearizable(disk);
  return {
    alarms: [...raft.alarms],
    self: {
      etcdId: disk.etcdId,
      clusterId: raft.clusterId,
      version: member.boot!.version,
      revision: raft.baseRevision + disk.writes,
      raftTerm: disk.term,
      raftIndex: disk.log.length * entries,
      raftAppliedIndex: disk.commit * entries,
      leader: linearizable ? raft.leader!.etcdId : '0',
      isLearner: disk.isLearner,
      dbSize: disk.dbSize,
      dbSizeInUse: raft.inUse,
      storageVersion: world.storageVersion(raft),
      errors: [],
    },
    latency: { fsyncP99Ms: member.slow === 'disk' && !world.hidesLatencies ? 400 : 4, applyLag: 0 },
    downgrade: { enabled: raft.downgradeTo !== undefined, targetVersion: raft.downgradeTo ?? '' },
    // A learner refuses MemberList (`isRPCSupportedForLearner` in etcd's server/etcdserver/api/v3rpc/util.go).
    ...(!disk.isLearner && { view: viewOf(member, raft, disk, world) }),
  };
}

/** The fields whose changes a nanny reports immediately. */
export function newsIn({
  self,
  view,
  etcd,
  alarms,
  sealed,
  maintenance,
  outOfService,
  probes,
}: NannyStatus): string {
  const { leader, isLearner, version } = self ?? {};
  return JSON.stringify([
    etcd.state,
    etcd.restarts,
    leader,
    isLearner,
    version,
    alarms,
    view?.members,
    sealed,
    maintenance,
    outOfService,
    slowWindowsOf(probes),
  ]);
}
