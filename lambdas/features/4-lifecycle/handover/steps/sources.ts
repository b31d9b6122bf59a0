// The steps by which a handover (the replacement of a cluster) collects its sources: the copies of the data from which
// the next cluster could start. They record the backups and disks that exist, and turn a member, a disk or a backup
// into a snapshot in the bucket. ../plan/source.ts decides which step is due.

import { describeBytes, disksOf, plural } from '../../../../../contracts/api/amounts.ts';
import { bumpFor } from '../../../../../contracts/etcd/revisions.ts';
import { withoutFullStop } from '../../../../../contracts/lib/full-stop.ts';
import { withBackoff, withoutBackoff } from '../../../../engine/backoff.ts';
import { attempt, fencingTokenOf } from '../../../../engine/nanny-calls.ts';
import { corruptReason } from '../../../../engine/observe/nanny-status.ts';
import type { Ids } from '../../../../engine/ports/clock.ts';
import type { NannyClient } from '../../../../engine/ports/nanny.ts';
import type { Volumes } from '../../../../engine/ports/tasks.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import { type Handlers, notYet, type Outcome } from '../../../../engine/step-handler.ts';
import type { Cell } from '../../../../model/cell.ts';
import type { DiskFinding, KeptDisk } from '../../../../model/disk.ts';
import { keptTextLength } from '../../../../model/part.ts';
import { snapshotPrefix } from '../../../../model/prefixes.ts';
import {
  type Handover,
  handoverOf,
  type Listing,
  type Saved,
  withSaved,
  withSetAside,
} from '../../../../model/record/handover.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withNewDispute } from '../../../1-cluster/consistency/changes.ts';
import { withUnknownDisksKept, withWorkerDiskDisposable } from '../../../1-cluster/disks/changes.ts';
import { withoutWorker } from '../../../1-cluster/worker/changes.ts';
import { markDamaged, markSuspect } from '../../../2-records/backup/steps/damage.ts';
import { describePrepared, sourceFrom } from '../../../2-records/restore-source/steps/prepared.ts';
import { offerId } from '../approval.ts';
import { withFailedSource } from '../plan/failed-start.ts';
import { changingDisks, copyDisks } from './copy-disks.ts';
import { changingHandover } from './handover.ts';

export interface SourceDeps {
  readonly cell: Cell;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly nannies: Pick<NannyClient, 'snapshot'>;
  readonly store: Pick<TenantStore, 'getBackup' | 'putBackup'>;
  readonly volumes: Pick<Volumes, 'list' | 'copy'>;
}

/** After this many failed uploads a member is set aside for `asideMs`, so that other sources get their turn. */
const uploadAttempts = 5;
const asideMs = 2 * 60_000;

export function sourceHandlers({ cell, ids, nannies, store, volumes }: SourceDeps) {
  return {
    async 'note-sources'({ listing, found = [] }, { now }) {
      const snapshots = found.map(
        ({ from, source }) => ` The final snapshot of ${from} reaches revision ${source.revision}.`,
      );
      return {
        event: 'decided',
        message: `${describeListing(listing)}${snapshots.join('')}`,
        mutate: (tenant) =>
          withUnknownDisksKept(
            { ...tenant, handover: found.reduce(withSaved, { ...handoverOf(tenant)!, listing }) },
            now,
          ),
      };
    },

    async 'save-member'({ member: name, purpose, log }, { tenant, now }) {
      const { saving, cause, incarnation } = handoverOf(tenant)!;
      const since = now.toISOString();
      // The key decides whether the snapshot also counts as a backup. If the file name is a plain backup id, the nanny
      // writes a receipt, and a restore to a point in time trusts the snapshot. Other snapshots get the member's name
      // as a suffix.
      const isBackup = purpose === 'spare' || (purpose === 'backup' && cause === 'hibernate');
      const newKey = () => `${snapshotPrefix(tenant)}${ids.ulid()}${isBackup ? '' : `-${name}`}.snap`;
      // The first run of this step only saves the key. Later runs start the upload to that key and poll its progress.
      if (saving?.member !== name) {
        const why =
          purpose === 'spare'
            ? ' first, because the other members lose their data when they are stopped'
            : '';
        const key = newKey();
        return {
          event: 'decided',
          message: `${name} uploads a full snapshot${why}.`,
          mutate: changingHandover((handover) => ({
            ...handover,
            saving: { member: name, key, since, ...(log && { log }) },
          })),
        };
      }
      const { key } = saving;
      const { ip } = tenant.members[name] as { ip: string };
      return attempt(async () => {
        const progress = await nannies.snapshot({ tenant, ip }, fencingTokenOf(tenant), {
          bucket: cell.backupBucket,
          key,
        });
        if (progress.state === 'running')
          return notYet(`${name} is writing its snapshot to S3 (${describeBytes(progress.bytes)})`);
        if (progress.state === 'failed')
          return uploadFailed(saving, purpose === 'spare', progress.problem, now);
        const { bytes, sha256, revision } = progress;
        const madeOf = { tenantId: tenant.tenantId, incarnation };
        const source = {
          kind: 'survivor' as const,
          key,
          sha256,
          bytes,
          revision,
          bumpRevision: bumpFor(tenant, revision),
          madeOf,
        };
        const saved = { source, from: name, ...(saving.log && { log: saving.log }) };
        const what = cause === 'hibernate' ? 'the last snapshot' : `the snapshot of ${name}`;
        const keep = changingHandover((handover) => withSource(withoutSaving(handover), saved));
        return {
          message: `Saved ${what}: revision ${revision}, ${bytes} bytes, ${key}.`,
          mutate: (stored) => withoutBackoff(keep(stored)!),
        };
      });
    },

    'copy-disks': ({ members }, context) => copyDisks({ cell, volumes }, members, context),

    async 'note-offer'({ offer }, { tenant }) {
      const id = offerId([handoverOf(tenant)!.id, offer.risks, offer.revision, offer.text].join());
      return {
        event: 'none',
        message: `An operator may continue without the disks: nanny approve ${tenant.tenantId}`,
        mutate: changingHandover((handover) => ({ ...handover, offer: { ...offer, id } })),
      };
    },

    async 'note-disk'({ member, volumeId, finding, saved, isFormer, hasCorruptAlarm, voters }, { now }) {
      const found =
        finding.kind === 'useless'
          ? { ...finding, problem: finding.problem.slice(0, keptTextLength) }
          : finding;
      const noted = (disk: KeptDisk): KeptDisk =>
        found.kind === 'alone' ? { ...disk, alone: true } : { ...disk, found, ...(isFormer && { isFormer }) };
      const note = changingDisks((disks) =>
        withoutEmptyDuplicates(disks.map((disk) => (disk.volumeId === volumeId ? noted(disk) : disk))),
      );
      // The offer states a loss that this disk may have reduced.
      const keep = changingHandover(({ offer: _outdated, ...handover }) => ({
        ...(saved ? withSource(handover, saved) : handover),
        ...(voters !== undefined && { voters: Math.min(voters, handover.voters ?? voters) }),
      }));
      return {
        event: 'decided',
        message: describeFinding(member, finding) + (hasCorruptAlarm ? ' It has the alarm CORRUPT.' : ''),
        mutate: (tenant) => keep(withAlarm(withoutWork(note(tenant)!), hasCorruptAlarm, now)),
      };
    },

    // A worker has merged a backup and its deltas into one snapshot, which is now a source.
    async 'keep-backup'({ pin, result, hasCorruptAlarm }, { tenant, now }) {
      const saved = { source: sourceFrom(tenant, pin, result), from: pin.backupId };
      const keep = changingHandover((handover) => withSource(handover, saved));
      return {
        message: describePrepared(result) + (hasCorruptAlarm ? ' The backup had the alarm CORRUPT.' : ''),
        mutate: (stored) => withAlarm(withoutWork(keep(stored)!), hasCorruptAlarm, now),
      };
    },

    async 'keep-reissued'({ replaces, source, hasCorruptAlarm }, { now }) {
      const keep = changingHandover(({ saved = [], ...handover }) => ({
        ...handover,
        saved: saved.map((each) => (each.source.key === replaces ? { ...each, source } : each)),
      }));
      return {
        message: `The source may lack writes, so its leases have new IDs in ${source.key}.${hasCorruptAlarm ? ' It had the alarm CORRUPT.' : ''}`,
        mutate: (tenant) => keep(withAlarm(withoutWork(tenant), hasCorruptAlarm, now)),
      };
    },

    async 'reject-source'({ source, problem }, { now }) {
      return {
        event: 'decided',
        message: `${source.key} cannot be used (${withoutFullStop(problem)}): the sources are compared again.`,
        mutate: (tenant) => handoverOf(tenant) && withFailedSource(withoutWork(tenant), source, problem, now),
      };
    },

    async 'use-version'({ version }, { tenant: { spec } }) {
      return {
        event: 'decided',
        message: `The backup was taken before a downgrade, and etcd ${spec.version} cannot open it. The new cluster runs etcd ${version}; you can downgrade it again when it is healthy.`,
        mutate: (tenant) => ({
          ...tenant,
          spec: { ...tenant.spec, version },
          generation: tenant.generation + 1,
        }),
      };
    },

    // A worker could not restore the backup. `key` names the damaged object, if one was identified.
    async 'condemn-backup'({ backupId, key, problem }, { tenant: { tenantId }, now }) {
      if (key === undefined) await markSuspect(store, { tenantId, backupId, problem }, now);
      else await markDamaged(store, { tenantId, backupId, key, problem }, now);
      const forget = changingHandover(withoutBackupsListed);
      return {
        message:
          key === undefined
            ? `Backup ${backupId} is suspect (${problem}): any other backup is preferred.`
            : `${key} is damaged (${problem}): the best source without it is used.`,
        mutate: (tenant) => withoutWork(forget(tenant)!),
      };
    },
  } satisfies Handlers;
}

/** A failed upload is repeated after a back-off. The member is set aside if it keeps failing or is only a spare. */
function uploadFailed(
  saving: NonNullable<Handover['saving']>,
  isSpare: boolean,
  cause: string,
  now: Date,
): Outcome {
  const name = saving.member;
  const problem = `The snapshot of ${name} failed: ${cause}`;
  const failures = (saving.failures ?? 0) + 1;
  if (isSpare || failures >= uploadAttempts) {
    const until = new Date(now.getTime() + asideMs).toISOString();
    const entry = { what: `snapshot ${name}`, problem, until };
    return {
      message: problem,
      mutate: changingHandover((handover) => withSetAside(withoutSaving(handover), entry)),
    };
  }
  const count = changingHandover((handover) => ({ ...handover, saving: { ...saving, failures } }));
  return {
    message: problem,
    failure: problem,
    mutate: (stored) => withBackoff(count(stored)!, problem, now),
  };
}

/** A worker's snapshot has no alarms, so the record keeps the doubt. */
const withAlarm = (tenant: TenantRecord, hasCorruptAlarm: boolean | undefined, now: Date): TenantRecord =>
  hasCorruptAlarm ? withNewDispute(tenant, corruptReason, 0, now) : tenant;

/** A worker exits when it has reported its result. The result is used once, so it never answers a later order. */
function withoutWork(tenant: TenantRecord): TenantRecord {
  return withoutBackoff(withoutWorker(withWorkerDiskDisposable(tenant)));
}

function withoutBackupsListed(handover: Handover): Handover {
  if (handover.listing === undefined) return handover;
  const { backups: _backups, ...listing } = handover.listing;
  return { ...handover, listing };
}

/** Making a source takes time, in which a sealed member may have finished an upload. So the backups are listed again. */
const withSource = (handover: Handover, saved: Saved): Handover =>
  withoutBackupsListed(withSaved(handover, saved));

const withoutSaving = ({ saving: _saving, ...handover }: Handover): Handover => handover;

function describeListing({ disks: all, backups }: Listing): string {
  const disks = all?.filter(({ isFormer }) => !isFormer);
  const { pin, problem } = backups ?? {};
  const found = [
    disks &&
      (disks.length > 0
        ? `The ${disksOf(disks.map(({ member }) => member))} ${disks.length === 1 ? 'is' : 'are'} kept.`
        : 'No disk is left.'),
    pin &&
      `Backup ${pin.backupId} with ${plural(pin.segments, 'delta')} reaches revision ${pin.expectedRevision}.`,
    problem && `No backup can be used: ${problem}.`,
  ];
  return `Other sources may hold newer writes, and are compared. ${found.filter(Boolean).join(' ')}`;
}

function describeFinding(
  member: string,
  finding: DiskFinding | { readonly kind: 'alone'; readonly problem: string },
): string {
  switch (finding.kind) {
    case 'usable': {
      const { revision, replayed, logProblem } = finding;
      const more = replayed > 0 ? `, ${replayed} of them from the change stream` : '';
      const only = logProblem === undefined ? '' : ` Only its database could be read: ${logProblem}`;
      return `The disk of ${member} reaches revision ${revision}${more}.${only}`;
    }
    case 'behind':
      return `The disk of ${member} holds nothing newer.`;
    case 'alone':
      return `The deltas after the disk of ${member} cannot be used (${finding.problem}): the disk is read without them.`;
    case 'useless':
      return `The disk of ${member} cannot be used: ${withoutFullStop(finding.problem)}.`;
    case 'gone':
      return `The disk of ${member} no longer exists.`;
  }
}

/**
 * Only one task of a name gets to run etcd. So once data has been read from one of its disks, another one on which nothing
 * was found is that of a duplicate task, and no loss.
 */
function withoutEmptyDuplicates(disks: readonly KeptDisk[]): KeptDisk[] {
  const withData = disks.filter(({ found }) => found?.kind === 'usable' || found?.kind === 'behind');
  return disks.filter(
    ({ member, found }) => found?.kind !== 'useless' || !withData.some((disk) => disk.member === member),
  );
}
