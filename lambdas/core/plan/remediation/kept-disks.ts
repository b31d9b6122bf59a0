import { deltaPrefix } from '../../../../contracts/backup/keys.ts';
import type { LogPosition } from '../../../../contracts/etcd/raft-log.ts';
import { bumpFor, isOfLaterIncarnation } from '../../../../contracts/etcd/revisions.ts';
import type { Disk, KeptDisk } from '../../model/disk.ts';
import { isOwned } from '../../model/left-disks.ts';
import { membersIn, membersOf } from '../../model/members.ts';
import type { Recovery } from '../../model/remediation.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { minorOf } from '../../model/version-rules.ts';
import { type Observation, taskState } from '../../observe/observation.ts';
import { isSuspectMember } from '../backup/suspect.ts';
import { waitSoon } from '../decide.ts';
import { workTowards } from '../restore/prepare.ts';
import { ownState } from '../restore/source.ts';
import { type Decision, step } from '../step.ts';
import type { RepairStep } from '../step-sets.ts';
import { type DataMember, witnessesOf } from './survivor.ts';

/** A disk is detached within seconds after its task has stopped. If it takes this long, the disk is copied as it is. */
const detachMs = 5 * 60_000;
/** A stopping task's disk may stay attached this long. After that, ECS and EBS contradict each other. */
const passingMs = 60_000;

type Found<K extends string> = KeptDisk & {
  readonly found: Extract<NonNullable<KeptDisk['found']>, { kind: K }>;
};

export type LeftDisks =
  /**
   * A disk is still attached although its task is stopping. `disagree`: this has lasted so long that ECS or EBS must be
   * wrong.
   */
  | { readonly kind: 'coming'; readonly reason: string; readonly disagree: boolean }
  | {
      readonly kind: 'known';
      /** The disk most likely to be the most recent comes first. */
      readonly disks: readonly KeptDisk[];
      /** Members whose disks are gone, or never outlived their tasks. */
      readonly without: readonly string[];
    };

/**
 * The disks of these members. Disks of members that had left earlier, or of a former incarnation, are ignored, because
 * the cluster continued without them. Needs an observation with disks.
 */
export function leftDisks(
  tenant: TenantRecord,
  members: readonly DataMember[],
  observation: Observation,
  now: Date,
): LeftDisks {
  const { disks = [] } = observation;
  const witnesses = witnessesOf(tenant, observation).map(({ member }) => member);
  // The best disk goes first, because the others then need no upload. Known logs are in order, else the leader's is best.
  const rank = (member: DataMember): number =>
    witnesses.includes(member)
      ? witnesses.indexOf(member) - witnesses.length
      : member.state === 'learner'
        ? 2
        : Number(!member.seen?.isLeader);
  const since = Date.parse(tenant.remediation?.quorumLostSince ?? now.toISOString());
  const found: KeptDisk[] = [];
  const without: string[] = [];
  for (const member of members.toSorted((a, b) => rank(a) - rank(b))) {
    const disk = disks.find(({ memberName, state }) => memberName === member.name && state !== 'gone');
    if (disk === undefined) {
      without.push(member.name);
      continue;
    }
    // If the task still runs, there is no better copy to wait for: nothing is stopped before a source is safe.
    const ends = ['stopped', 'stopping'].includes(taskState(member, observation, now));
    const forMs = now.getTime() - since;
    if (disk.state === 'attached' && ends && forMs < detachMs) {
      const disagree = forMs >= passingMs;
      const until = new Date(since + detachMs).toISOString();
      const doubt = `the disk of ${member.name} is in use, although ECS reports that its task has stopped. If this lasts until ${until}, the disk is copied as it is`;
      return {
        kind: 'coming',
        reason: disagree ? doubt : `the disk of ${member.name} is not detached yet`,
        disagree,
      };
    }
    found.push({ member: member.name, zone: member.zone, volumeId: disk.volumeId });
  }
  const unknown = members.length > 0 ? unknownDisks(tenant, disks) : [];
  return { kind: 'known', disks: [...found, ...unknown], without };
}

/**
 * Disks that are newer than the incarnation and every voter on record, and belong to no present or former member.
 * If the record is outdated, they are those of the members that joined last.
 */
function unknownDisks(tenant: TenantRecord, disks: readonly Disk[]): KeptDisk[] {
  const [newest] = membersIn(tenant, 'voting').toSorted((a, b) => b.requestedAt.localeCompare(a.requestedAt));
  const { incarnation } = tenant;
  if (newest === undefined || incarnation.state !== 'formed') return [];
  const since = Math.max(Date.parse(newest.requestedAt), Date.parse(incarnation.formedAt));
  return disks
    .filter((disk) => disk.state !== 'gone' && Date.parse(disk.createdAt) > since)
    .filter((disk) => !isOwned(tenant, disk))
    .filter(
      ({ memberName }) => !tenant.formerMembers?.includes(memberName) && !isSuspectMember(tenant, memberName),
    )
    .map(({ memberName, volumeId }) => ({ member: memberName, zone: newest.zone, volumeId }));
}

/**
 * The next step in the examination of the disks. Disks are examined as their copies get ready, so a zone that is out
 * does not hold up the others.
 *
 * @param beyond the most up-to-date log among the sources so far
 */
export function examineDisks(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  disks: readonly KeptDisk[],
  beyond: LogPosition | undefined,
): Decision<RepairStep> {
  const open = disks.filter(({ found }) => found === undefined);
  const next =
    open.find(({ snapshotId }) => snapshotId !== undefined && snapshotId === tenant.work?.snapshotId) ??
    open.find(({ snapshotId }) => snapshotId !== undefined);
  if (next?.snapshotId === undefined) {
    return step({ kind: 'copy-disks', members: open.map(({ member }) => member) });
  }
  const { member, zone, snapshotId, alone } = next;
  const view = workTowards(tenant, observation, now, {
    operationId: tenant.remediation!.operationId,
    zone: tenant.work?.zone ?? workerZone(tenant, observation) ?? zone,
    snapshotId,
    // The disk may hold the latest writes: a transient failure must not lead to a worse source.
    retryForever: true,
    order: {
      etcdVersion: versionOf(tenant, member),
      source: { kind: 'disk', ...(beyond && { beyond }) },
      ...(!alone && {
        deltas: { prefix: deltaPrefix(tenant.cell, tenant.tenantId, tenant.incarnation.number) },
      }),
    },
  });
  switch (view.kind) {
    case 'decision':
      return view.decision;
    case 'done': {
      const { revision, keys, replayed, output, log } = view.result;
      const source = output && {
        kind: 'disk' as const,
        ...output,
        revision,
        bumpRevision: bumpFor(tenant, revision),
        madeOf: ownState(tenant),
      };
      return step({
        kind: 'note-disk',
        member,
        finding: {
          kind: 'usable',
          revision,
          keys,
          replayed,
          ...(log && { log: { term: log.term, index: log.index } }),
          ...(log && log.uncommitted > 0 && replayed > 0 && { mixed: true }),
          ...(source && { source }),
        },
      });
    }
    case 'failed': {
      const { code, problem } = view.failure;
      if (code === 'behind') return step({ kind: 'note-disk', member, finding: { kind: 'behind' } });
      // Only deltas can be damaged or leave a gap here: the disk may be usable without them.
      const kind = !alone && (code === 'damaged' || code === 'gap') ? 'alone' : 'useless';
      return step({ kind: 'note-disk', member, finding: { kind, problem } });
    }
  }
}

/** A zone in which a member still answers, and so is known to work. */
export const workerZone = (tenant: TenantRecord, { nannies }: Observation): string | undefined =>
  membersOf(tenant).find(({ name }) => nannies[name]?.reachable)?.zone;

/** The examined disk with the most up-to-date log. Findings of earlier releases have only a revision. */
export const bestDisk = (disks: readonly KeptDisk[]): Found<'usable'> | undefined =>
  disks
    .filter((disk): disk is Found<'usable'> => disk.found?.kind === 'usable' && !!disk.found.source)
    .sort(({ found: a }, { found: b }) =>
      a.log && b.log ? b.log.term - a.log.term || b.log.index - a.log.index : b.revision - a.revision,
    )[0];

/**
 * An examined disk whose revision shows that the record is outdated: it is a whole bump ahead of a recorded voter's disk,
 * or it is unknown and a bump ahead of the record.
 */
export function diskOfLaterIncarnation(
  tenant: TenantRecord,
  disks: readonly KeptDisk[],
): KeptDisk | undefined {
  const usable = disks.filter((disk): disk is Found<'usable'> => disk.found?.kind === 'usable');
  const voters = usable.filter(({ member }) => tenant.members[member]?.state === 'voting');
  return usable.find(
    ({ member, found: { revision } }) =>
      voters.some(({ found }) => isOfLaterIncarnation({ highestRevision: found.revision }, revision)) ||
      (!(member in tenant.members) && isOfLaterIncarnation(tenant, revision)),
  );
}

/** Describes what was found on each disk. */
export const describeFindings = ({ disks = [] }: Pick<Recovery, 'disks'>): string =>
  disks.map(({ member, found }) => `${member}: ${describeFinding(found)}`).join('; ');

function describeFinding(found: KeptDisk['found']): string {
  if (found === undefined) return 'not examined';
  if (found.kind === 'behind') return 'nothing newer';
  return found.kind === 'usable' ? `revision ${found.revision}` : found.problem;
}

export const waitForDisks = (reason: string): Decision<RepairStep> => waitSoon('wait-for-disks', reason, 5);

/** A disk is opened with the minor version that wrote it. Within it, every image has the spec's release. */
function versionOf({ members, spec }: TenantRecord, name: string): string {
  const member = members[name];
  const seen = member !== undefined && 'seen' in member ? member.seen?.version : undefined;
  const version = seen ?? member?.made?.version ?? spec.version;
  return minorOf(version) === minorOf(spec.version) ? spec.version : version;
}
