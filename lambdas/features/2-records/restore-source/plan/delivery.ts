// Decides whether the backups deliver the state that was asked for. Every restore, clone, failover, download and undo
// passes through here, and none of them goes on with less. There are three answers:
//
// - The pin is *ready*: it has every write up to the target.
// - The backups are *behind*: the live cluster has writes up to the target that are still on their way to S3.
// - The request is *refused*, with the nearest state that can be restored.

import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import type { Pin } from '../../../../../contracts/api/restore/pin.ts';
import { restoreToleranceMs } from '../../../../../contracts/backup/time-marks.ts';
import { activityOf } from '../../../../engine/activity-of.ts';
import { membersIn, quorumOf } from '../../../../model/members.ts';
import type { LiveRevision, RequestedTarget } from '../../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { newestTrusted } from '../../backup/plan/choose-trusted.ts';
import { shippingMemberOf } from '../../backup/plan/turn.ts';
import { type Pinned, pinSource } from './pin.ts';

export interface PointRequest {
  readonly target: RequestedTarget;
  /** The newest state has every write that was acknowledged before this time. */
  readonly requestedAt: string;
  readonly acceptSuspect: boolean;
  /** The cluster's revision. It counts as `answered` only if it was observed at the target's time or later. */
  readonly living?: LiveRevision | undefined;
}

type Found = Extract<Pinned, { kind: 'pinned' }>;

export type Delivery =
  /** `isComplete` is false only for the newest state of a cluster that does not serve, which may have had more. */
  | { readonly kind: 'ready'; readonly pinned: Found; readonly isComplete: boolean }
  /** `pinned` is an estimate: the result will have at least its revision. */
  | { readonly kind: 'behind'; readonly pinned: Found }
  | { readonly kind: 'refused'; readonly code: 'conflict' | 'suspect-backup'; readonly problem: string };

type Accepted = Exclude<Delivery, { kind: 'refused' }>;

/** How long a request waits for the backups. That covers a change of the shipping member, and a large full snapshot. */
const catchUpMs = 15 * 60_000;

export const isOverdue = (requestedAt: string, now: Date): boolean =>
  now.getTime() - Date.parse(requestedAt) > catchUpMs;

/** @param tenant the record of the tenant that the backups belong to; undefined if it is deleted or out of reach */
export function deliveryOf(
  request: PointRequest,
  catalogue: Catalogue,
  cell: string,
  tenant: TenantRecord | undefined,
  now: Date,
): Delivery {
  const checked = (delivery: Accepted) =>
    refusalIfSuspect(delivery.pinned.pin, request, catalogue) ?? delivery;
  const pinned = pinSource(request.target, catalogue, cell);
  const complete = pinned.kind === 'pinned' ? completed(request, pinned, catalogue) : undefined;
  if (complete !== undefined) return checked({ kind: 'ready', pinned: complete, isComplete: true });

  const estimate = tenant && isLive(tenant) && estimateIfBehind(request, pinned, catalogue, tenant);
  if (estimate) {
    return isOverdue(request.requestedAt, now)
      ? refused(
          `the backups have not caught up in ${catchUpMs / 60_000} minutes. ${describeEnd(request.target, catalogue, cell)}`,
        )
      : checked({ kind: 'behind', pinned: estimate });
  }
  if (pinned.kind === 'impossible') return refused(pinned.problem);
  // Without a cluster that could supply more, the newest state is the one at which the backups end.
  if (request.target.kind !== 'time') return checked({ kind: 'ready', pinned, isComplete: false });
  return refused(
    `${request.target.at} is in a gap of the backups, or after their end. ${describeNearest(pinned.pin)}`,
  );
}

const refused = (problem: string): Delivery => ({ kind: 'refused', code: 'conflict', problem });

/** Only a quorum knows the latest revision. A single survivor may be behind the members that are lost. */
export function isAnswering(tenant: TenantRecord): boolean {
  const voters = membersIn(tenant, 'voting');
  const healthy = voters.filter(({ seen }) => seen?.healthy === true && seen.unseenSince === undefined);
  return healthy.length >= quorumOf(voters.length);
}

/** Whether the cluster had a quorum when it was last observed, so that its writes can still be backed up. */
export const isLive = (tenant: TenantRecord): boolean =>
  activityOf(tenant).isBackedUp && tenant.health?.seenAt !== undefined && isAnswering(tenant);

/** The pin, if it is known to have every write up to the target. */
function completed(
  { target, requestedAt, living }: PointRequest,
  pinned: Found,
  catalogue: Catalogue,
): Found | undefined {
  const { pin } = pinned;
  const coveredMs = Date.parse(pin.contentAt);
  const hasEveryWrite = living?.answered === true && pin.expectedRevision >= living.revision;
  if (target.kind === 'newest')
    return hasEveryWrite || coveredMs >= Date.parse(requestedAt) ? pinned : undefined;
  if (target.kind !== 'time') return pinned;
  // A delta of an earlier release has no time marks, and is cut by the times in its records.
  if (Date.parse(target.at) - coveredMs <= restoreToleranceMs || pin.until?.at !== undefined) return pinned;
  const stayedCurrent = hasEveryWrite || endsWithHibernation(pin, catalogue);
  return stayedCurrent ? { ...pinned, pin: { ...pin, contentAt: target.at } } : undefined;
}

/** A cluster takes no write after the snapshot of its hibernation. A cancelled hibernation leaves no manifest. */
const endsWithHibernation = ({ incarnation, expectedRevision }: Pin, { backups }: Catalogue): boolean =>
  backups.some(
    (each) =>
      each.reason === 'hibernate' && each.incarnation === incarnation && each.revision === expectedRevision,
  );

/** What the restore will deliver, if the live cluster has yet to ship the writes up to the target. */
function estimateIfBehind(
  { target, requestedAt, living }: PointRequest,
  pinned: Pinned,
  catalogue: Catalogue,
  tenant: TenantRecord,
): Found | undefined {
  const base = pinned.kind === 'pinned' ? pinned : pinSource({ kind: 'newest' }, catalogue, tenant.cell);
  if (base.kind === 'impossible') return undefined;
  const { gap: _gap, ...found } = base;
  const reaching = (revision: number, contentAt: string): Found => ({
    ...found,
    pin: { ...base.pin, until: { revision }, expectedRevision: revision, contentAt },
  });
  // A new cluster has no change stream until it has taken its first full snapshot.
  const { shippedRevision = base.pin.expectedRevision, upToDateAt = base.pin.contentAt } =
    shippingMemberOf(tenant) ?? {};
  const liveRevision = living?.revision ?? 0;
  switch (target.kind) {
    case 'newest':
      return reaching(Math.max(base.pin.expectedRevision, liveRevision), requestedAt);
    case 'revision': {
      const isUnshipped = shippedRevision < target.revision && target.revision <= liveRevision;
      return isUnshipped ? reaching(target.revision, upToDateAt) : undefined;
    }
    case 'time': {
      // The next revision has arrived without its time, which no later delta supplies.
      if (pinned.kind === 'pinned' && pinned.furthest > pinned.pin.expectedRevision) return undefined;
      // A full snapshot cannot stand in for the deltas: it does not show which of its writes came after the time.
      const revision = pinned.kind === 'pinned' ? pinned.pin.expectedRevision : shippedRevision;
      return Date.parse(upToDateAt) < Date.parse(target.at) ? reaching(revision, target.at) : undefined;
    }
    case 'backup':
      return undefined;
  }
}

function refusalIfSuspect(
  { doubt, backupId, expectedRevision }: Pin,
  { acceptSuspect }: PointRequest,
  catalogue: Catalogue,
): Delivery | undefined {
  if (doubt === undefined || acceptSuspect) return undefined;
  const trusted = newestTrusted(catalogue, expectedRevision);
  const instead =
    trusted === undefined
      ? 'There is no earlier state that is not suspect'
      : `The nearest state that is not suspect is ${describeState(trusted.revision, trusted.coveredUntil)}`;
  return {
    kind: 'refused',
    code: 'suspect-backup',
    problem:
      `backup ${backupId} is suspect and may hold wrong values: ${doubt}. ${instead}. ` +
      'To use the suspect backup anyway, add --accept-suspect ("acceptSuspect": true)',
  };
}

const describeState = (revision: number, coveredUntil: string): string =>
  `revision ${revision}, with every write before ${coveredUntil}`;

const describeNearest = ({ expectedRevision: revision, contentAt }: Pin): string =>
  `The nearest earlier state is ${describeState(revision, contentAt)}. To use it: --to "revision ${revision}"`;

/** Names the state that can be restored while the backups do not reach the target. */
export function describeEnd(target: RequestedTarget, catalogue: Catalogue, cell: string): string {
  // A full snapshot may be from after a time or a revision, but the end of the change stream is before it.
  const revision = target.kind === 'newest' ? undefined : catalogue.current?.revision;
  const end = pinSource(
    revision === undefined ? { kind: 'newest' } : { kind: 'revision', revision },
    catalogue,
    cell,
  );
  return end.kind === 'pinned'
    ? describeNearest(end.pin)
    : 'See which states can be restored: nanny backup list';
}
