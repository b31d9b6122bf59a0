// Computes two conditions of a tenant's status. `BackupFresh` says whether a recent full snapshot and the changes since
// then are in S3. One member, the *shipping member* (`holder`), uploads those changes. `BackupProven` says whether a
// recent drill, a test restore, has verified the backups.

import { plural } from '../../../../contracts/api/amounts.ts';
import { withoutFullStop } from '../../../../contracts/lib/full-stop.ts';
import { minuteMs } from '../../../../contracts/lib/time-units.ts';
import { withConditionList } from '../../../engine/phase.ts';
import type { Backups } from '../../../model/record/backup.ts';
import type { ConditionState } from '../../../model/record/condition.ts';
import { datedCondition, isFalse, isTrue, isUnknown } from '../../../model/record/condition.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { ConditionInput } from '../../1-cluster/quorum/census.ts';
import { lastOf } from './catalogue/last.ts';
import { firstDrillMs } from './plan/schedule.ts';
import {
  isShippingMemberUnseen,
  rpoOf,
  shippingStatus,
  streamLateMs,
  withStream,
} from './plan/stream-progress.ts';
import { shippingMemberOf } from './plan/turn.ts';

/** The first full snapshot begins within a minute or two of the cluster's own. */
const firstBackupMs = 10 * minuteMs;

/**
 * How long a change of the shipping member may take: the recorded progress is up to three minutes old, and the successor
 * needs time to start.
 */
const successorMs = 5 * minuteMs;

// Neither of these conditions makes a tenant `degraded`, because the cluster still serves.

export function backupFresh({ tenant, observation, now }: ConditionInput): ConditionState | undefined {
  if (tenant.incarnation.state !== 'formed') return undefined;
  const isUnseen = isShippingMemberUnseen(tenant, observation, now);
  const reports = shippingStatus(tenant, observation) !== undefined;
  return freshnessCondition(
    withStream(tenant, observation),
    now,
    isUnseen ? 'unseen' : reports ? 'reporting' : 'gone',
  );
}

export const backupProven = ({ tenant, now }: ConditionInput): ConditionState | undefined =>
  tenant.incarnation.state === 'formed' ? verificationCondition(tenant, now) : undefined;

/**
 * Shows a drill's result immediately. The problem may be repaired by the next reconcile, and no condition would have
 * shown it.
 */
export const withVerificationShown = (tenant: TenantRecord, now: Date): TenantRecord =>
  withVerification(tenant, verificationCondition(tenant, now), now);

export function withVerification(tenant: TenantRecord, state: ConditionState, now: Date): TenantRecord {
  const { conditions } = tenant.status;
  const shown = datedCondition(conditions, 'BackupProven', state, now);
  const others = conditions.filter(({ type }) => type !== 'BackupProven');
  return withConditionList(tenant, [...others, shown]);
}

/**
 * What is known of the shipping member. `unseen`: it cannot be reached, but may still be shipping. `gone`: it is
 * confirmed to be lost, or its nanny does not have the order to ship.
 */
type Contact = 'reporting' | 'unseen' | 'gone';

function freshnessCondition(tenant: TenantRecord, now: Date, contact: Contact): ConditionState {
  const ageMs = (at: string): number => now.getTime() - Date.parse(at);
  const [last, holder] = [lastOf(tenant), shippingMemberOf(tenant)];
  if (last === undefined) {
    const { incarnation } = tenant;
    const young = incarnation.state === 'formed' && ageMs(incarnation.formedAt) < firstBackupMs;
    return young
      ? isUnknown('NoBackupYet', 'The first full snapshot is pending.')
      : isFalse('NoBackup', `There is no full snapshot of this cluster${because(tenant)}.`);
  }
  // Use times, not ages. An age would change the message in every reconcile.
  const full = `The last full snapshot is from ${last.contentAt}`;
  if (ageMs(last.contentAt) > 2 * tenant.spec.backup.intervalMinutes * minuteMs) {
    return isFalse('BackupOld', `${full}${because(tenant)}.`);
  }
  if (holder === undefined) {
    return isFalse('NoStream', `${full}; no member is shipping the changes since then${because(tenant)}.`);
  }
  const shipped = `changes are in S3 up to revision ${holder.shippedRevision}`;
  if (ageMs(holder.upToDateAt) > streamLateMs) return lateStreamCondition(holder, contact, full, now);
  // The time of the check is omitted, because it would change the message in every reconcile.
  const { seconds } = rpoOf(tenant, now)!;
  const trouble = holder.problem === undefined ? '' : ` ${holder.problem}`;
  return isTrue(
    'BackedUp',
    `${full}; ${shipped}. At the last check, at most ${seconds} s of writes were not in S3 yet.${trouble}`,
  );
}

/**
 * The stream's last known progress is old. Only a member that reports its own progress shows which writes are not in
 * S3: a lost member has usually shipped more than the record says.
 */
function lateStreamCondition(
  holder: NonNullable<Backups['holder']>,
  contact: Contact,
  full: string,
  now: Date,
): ConditionState {
  const ageMs = (at: string): number => now.getTime() - Date.parse(at);
  const { member, shippedRevision, upToDateAt, problem, since, askedAt = since } = holder;
  const hasReportedProgress = contact === 'reporting' && shippedRevision !== holder.from;
  const known = `${full}; changes are in S3 ${hasReportedProgress ? '' : 'at least '}up to revision ${shippedRevision}, as of ${upToDateAt}.`;
  if (contact === 'unseen')
    return isUnknown('HolderUnseen', `${known} The shipping member ${member} cannot be reached.`);
  const mayBeTakingOver = contact === 'gone' ? ageMs(askedAt) < successorMs : ageMs(since) < streamLateMs;
  if (mayBeTakingOver && problem === undefined && holder.inVain === undefined)
    return isUnknown('HandingOver', `${known} Another member is taking over the change stream.`);
  const why = problem ?? `${member} ${contact === 'gone' ? 'has stopped shipping' : 'reports no cause'}`;
  const risk = hasReportedProgress ? 'Later writes would be lost' : 'New writes are not reaching S3';
  return isFalse('StreamBehind', `${known} ${risk}: ${why}`);
}

function verificationCondition({ backups, spec }: TenantRecord, now: Date): ConditionState {
  const failedDrill = backups?.failedDrill;
  if (failedDrill !== undefined) {
    return isFalse(
      'ProofFailed',
      `Backup ${failedDrill.backupId}: ${withoutFullStop(failedDrill.problem)}. A new full snapshot is taken immediately.`,
    );
  }
  const proof = backups?.proof;
  const ageMs = (at: string): number => now.getTime() - Date.parse(at);
  if (proof === undefined) {
    const since = backups?.last?.endedAt;
    const late = since !== undefined && ageMs(since) > firstDrillMs + 60 * minuteMs;
    const message = 'No backup of this tenant has been verified by a drill yet';
    return late
      ? isFalse('NeverProven', `${message}${because({ backups })}.`)
      : isUnknown('NotProvenYet', `${message}.`);
  }
  const summary = `Restored at ${proof.at} in ${proof.seconds.toFixed(1)} s: ${plural(proof.keys, 'key')} at revision ${proof.revision}, the same as in the cluster`;
  return ageMs(proof.at) > 2 * spec.backup.drillHours * 60 * minuteMs
    ? isFalse('ProofOld', `${summary}.`)
    : isTrue('Proven', `${summary}.`);
}

const because = ({ backups }: Pick<TenantRecord, 'backups'>): string =>
  backups?.trouble === undefined ? '' : ` (${backups.trouble.reason})`;
