// A tie: the members have different data (a dispute), and their hashes do not show which copy is right. A backup can
// decide it. The members are hashed at the revision where the backup ends, a worker task restores the backup and hashes it
// too, and the members with the same hash are trusted. Otherwise the repair is blocked until an operator chooses.

import type { Backup } from '../../../../../contracts/api/backups/backup.ts';
import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { type Dispute, disputeOf } from '../../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { agreementOf, isIndependent } from '../../../1-cluster/consistency/lineage.ts';
import { revisionsOf } from '../../../1-cluster/consistency/observe.ts';
import { groupsOf, verdictOf } from '../../../1-cluster/consistency/verdict.ts';
import type { QuorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { followWork } from '../../../1-cluster/worker/plan.ts';
import { chooseBackup, workOrderOf } from '../../../2-records/backup/plan/choose.ts';

type ConsultedBackup = NonNullable<Dispute['backup']>;

/** The backup that the repair's worker is restoring to decide a tie. */
function backupBeingConsulted(tenant: TenantRecord): ConsultedBackup | undefined {
  const dispute = disputeOf(tenant);
  const repairHasWorker =
    tenant.work !== undefined && tenant.work.operationId === tenant.remediation?.operationId;
  return repairHasWorker && dispute !== undefined && mayAskBackup(dispute) ? dispute.backup : undefined;
}

/** Whether there is no verdict yet, and no backup has failed to give one. Only one backup is tried. */
const mayAskBackup = ({ trusted, backup }: Dispute): boolean =>
  trusted === undefined && backup?.problem === undefined;

export const isConsultingBackup = (tenant: TenantRecord): boolean =>
  backupBeingConsulted(tenant) !== undefined;

/** Whether there is a tie for which a backup has yet to be chosen. The plan then needs the catalogue of backups. */
export function tieNeedsCatalogue(tenant: TenantRecord, { hashes }: Observation): boolean {
  const dispute = disputeOf(tenant);
  const hasVerifiedBackup = tenant.backups?.proof !== undefined;
  if (dispute === undefined || hashes === undefined || !hasVerifiedBackup) return false;
  return mayAskBackup(dispute) && !isConsultingBackup(tenant) && verdictOf(tenant, hashes) === undefined;
}

/** The catalogue with only those full snapshots that can decide a tie. */
export const decidingBackups = (tenant: TenantRecord, catalogue: Catalogue): Catalogue => ({
  ...catalogue,
  backups: catalogue.backups.filter((backup) => mayDecide(tenant, backup)),
});

export function breakTie(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  dispute: Dispute,
): Decision<RepairStep> {
  const backup = backupBeingConsulted(tenant);
  if (backup) return judgeByBackup(tenant, observation, now, backup);
  return consultBackup(tenant, observation, view) ?? askOperator(tenant, observation, dispute);
}

function askOperator(tenant: TenantRecord, observation: Observation, dispute: Dispute): Decision<RepairStep> {
  const { tenantId } = tenant;
  const copies = groupsOf(observation.hashes ?? {}).map((group) => group.join(' and '));
  const found =
    copies.length > 1 ? `The copies are on ${copies.join('; on ')}` : `The only copy left is on ${copies[0]}`;
  const { backup } = dispute;
  const refusingToStart = [...revisionsOf(tenant, observation, 'refusing').keys()];
  const refusing =
    refusingToStart.length > 0 ? ` etcd refuses to start on ${refusingToStart.join(' and ')}.` : '';
  const withoutBackup = backup?.problem
    ? `Backup ${backup.backupId} does not decide: ${backup.problem}`
    : 'No verified backup is known to be from before the damage';
  return {
    kind: 'blocked',
    reason: `${dispute.reason}, and no majority agrees on a copy that still serves. ${found}.${refusing} ${withoutBackup}. Nothing is removed. Compare the copies with "nanny compare ${tenantId}", then keep one with "nanny trust ${tenantId} MEMBER", or restore a backup`,
    recheckSeconds: 45,
  };
}

/** Orders a worker to restore the newest backup that can decide. @returns undefined if that is not possible */
function consultBackup(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
): Decision<RepairStep> | undefined {
  const { catalogue } = observation;
  const [healthyVoter] = view.healthy;
  if (catalogue === undefined || healthyVoter === undefined || !tieNeedsCatalogue(tenant, observation))
    return undefined;
  const choice = chooseBackup({ kind: 'newest' }, decidingBackups(tenant, catalogue));
  if (choice.kind === 'none' || choice.doubt !== undefined) return undefined;

  // A tenant has one worker at a time. Any other work gives way, but the owner's restore does not.
  const { work } = tenant;
  if (work?.purpose === 'restore') return undefined;
  if (work !== undefined)
    return step({ kind: 'end-work', name: work.name, reason: 'a repair needs a worker' });

  const { revision, full } = choice;
  const order = { ...workOrderOf(choice, tenant.cell, tenant.spec.version), until: { revision } };
  return step({ kind: 'consult-backup', backupId: full.backupId, revision, zone: healthyVoter.zone, order });
}

/** Waits for the worker, and compares its hash with those that the members had at the backup's revision. */
function judgeByBackup(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { backupId, revision, hashes: hashesAtBackup }: ConsultedBackup,
): Decision<RepairStep> {
  const undecided = (problem: string) => step({ kind: 'note-undecided', problem });
  const worker = followWork(tenant, observation, now);
  if (worker.kind === 'decision') return worker.decision;
  if (worker.kind === 'failed') return undecided(worker.failure.problem);
  if (worker.result.revision !== revision) return undecided(`it does not reach revision ${revision}`);

  const hashed = Object.keys(hashesAtBackup);
  const matching = hashed.filter((name) => hashesAtBackup[name] === worker.result.hash);
  if (matching.length === 0)
    return step({ kind: 'note-undecided', problem: 'no member has its hash', contradicts: true });

  // The damage may be in a write after the backup. If the backup ends at revision 900 and revision 950 is damaged, the
  // members that match at 900 may differ now. If all of them match at 900, the backup says nothing about 950.
  const [copy, ...otherCopies] = groupsOf(observation.hashes ?? {}).filter((group) =>
    group.some((name) => matching.includes(name)),
  );
  const backupHasEveryWrite = revision >= Math.max(...revisionsOf(tenant, observation).values());
  const mayEndBeforeDamage = matching.length === hashed.length && !backupHasEveryWrite;
  if (copy === undefined || otherCopies.length > 0 || mayEndBeforeDamage)
    return undecided(`it ends at revision ${revision}, before the members differ`);

  const because = `the verified backup ${backupId} has the same data at revision ${revision}`;
  return step({ kind: 'note-verdict', trusted: { members: copy, because }, rejected: [] });
}

/** Whether a drill has verified the backup, and its data cannot have been damaged when it was taken. */
function mayDecide(tenant: TenantRecord, backup: Backup): boolean {
  const lastAgreement = agreementOf(tenant);
  const { proof: verification, member: takenBy } = backup;
  if (verification === undefined || backup.incarnation !== lastAgreement?.incarnation) return false;
  if (backup.damaged || backup.doubted || backup.mismatch) return false;
  // All members still had the same hash after the backup was taken.
  if (backup.contentAt <= lastAgreement.at) return true;

  // A later backup needs a second opinion: the drill has compared it with another member, and neither of the two had
  // received its database from a peer, with whatever damage that had.
  const comparedWith = verification.witness ?? takenBy;
  return (
    comparedWith !== takenBy &&
    [takenBy, comparedWith].every((name) => isIndependent(tenant, name, verification.at))
  );
}
