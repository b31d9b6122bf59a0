import { type Decision, step } from '../../../engine/step.ts';
import type { RepairStep } from '../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import type { Catalogue, Observation } from '../../../observe/observation.ts';
import type { Backup } from '../../backup/backup.ts';
import { chooseBackup, orderOf } from '../../backup/plan/choose.ts';
import { agreementOf, isIndependent } from '../../consistency/lineage.ts';
import { revisionsOf } from '../../consistency/observe.ts';
import { type Dispute, disputeOf } from '../../consistency/state.ts';
import { groupsOf, verdictOf } from '../../consistency/verdict.ts';
import type { QuorumView } from '../../quorum/quorum-view.ts';
import { followWork } from '../../worker/plan.ts';

/** Whether the repair's worker restores a backup to decide a tie. */
export function isConsulting(tenant: TenantRecord): boolean {
  const { backup, trusted } = disputeOf(tenant) ?? {};
  const isOwn = tenant.work !== undefined && tenant.work.operationId === tenant.remediation?.operationId;
  return isOwn && backup !== undefined && backup.problem === undefined && trusted === undefined;
}

/** Whether the next plan looks for a backup that can decide a tie. */
export function needsCatalogue(tenant: TenantRecord, { hashes }: Observation): boolean {
  const dispute = disputeOf(tenant);
  if (dispute === undefined || hashes === undefined || tenant.backups?.proof === undefined) return false;
  const isOpen = dispute.trusted === undefined && dispute.backup?.problem === undefined;
  return isOpen && !isConsulting(tenant) && verdictOf(tenant, hashes) === undefined;
}

/** The catalogue with only those full snapshots that can decide a tie. */
export const decidingBackups = (tenant: TenantRecord, catalogue: Catalogue): Catalogue => ({
  ...catalogue,
  backups: catalogue.backups.filter((backup) => mayDecide(tenant, backup)),
});

/** The members do not show which copy is right. A verified backup may, and otherwise an operator has to choose. */
export function breakTie(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  dispute: Dispute,
): Decision<RepairStep> {
  const consulting = isConsulting(tenant)
    ? followBackup(tenant, observation, now, dispute.backup!)
    : consultBackup(tenant, observation, view);
  if (consulting) return consulting;
  const { tenantId } = tenant;
  const copies = groupsOf(observation.hashes ?? {}).map((group) => group.join(' and '));
  const found =
    copies.length > 1 ? `The copies are on ${copies.join('; on ')}` : `The only copy left is on ${copies[0]}`;
  const { backup } = dispute;
  const stopped = [...revisionsOf(tenant, observation, 'refusing').keys()];
  const refusing = stopped.length > 0 ? ` etcd refuses to start on ${stopped.join(' and ')}.` : '';
  const withoutBackup = backup?.problem
    ? `Backup ${backup.backupId} does not decide: ${backup.problem}`
    : 'No verified backup is known to be from before the damage';
  return {
    kind: 'blocked',
    reason: `${dispute.reason}, and no majority agrees on a copy that still serves. ${found}.${refusing} ${withoutBackup}. Nothing is removed. Compare the copies (nanny docs not-writable), then keep one with "nanny trust ${tenantId} MEMBER", or restore a backup`,
    recheckSeconds: 45,
  };
}

function consultBackup(
  tenant: TenantRecord,
  observation: Observation,
  { healthy: [first] }: QuorumView,
): Decision<RepairStep> | undefined {
  const { catalogue } = observation;
  const { work } = tenant;
  if (catalogue === undefined || first === undefined || !needsCatalogue(tenant, observation))
    return undefined;
  const choice = chooseBackup({ kind: 'newest' }, decidingBackups(tenant, catalogue));
  if (choice.kind === 'none' || choice.doubt !== undefined || work?.purpose === 'restore') return undefined;
  if (work !== undefined)
    return step({ kind: 'end-work', name: work.name, reason: 'a repair needs a worker' });
  const { revision, full } = choice;
  const order = { ...orderOf(choice, tenant.cell, tenant.spec.version), until: { revision } };
  return step({ kind: 'consult-backup', backupId: full.backupId, revision, zone: first.zone, order });
}

function followBackup(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { backupId, revision, hashes }: NonNullable<Dispute['backup']>,
): Decision<RepairStep> {
  const seen = followWork(tenant, observation, now);
  if (seen.kind === 'decision') return seen.decision;
  const undecided = (problem: string) => step({ kind: 'note-undecided', problem });
  if (seen.kind === 'failed') return undecided(seen.failure.problem);
  const members = Object.keys(hashes).filter((name) => hashes[name] === seen.result.hash);
  if (seen.result.revision !== revision) return undecided(`it does not reach revision ${revision}`);
  if (members.length === 0)
    return step({ kind: 'note-undecided', problem: 'no member has its hash', contradicts: true });
  const current = groupsOf(observation.hashes ?? {}).filter((group) =>
    group.some((name) => members.includes(name)),
  );
  // The damage may be in a later write.
  const isOfEveryWrite = revision >= Math.max(...revisionsOf(tenant, observation).values());
  if (current.length !== 1 || (members.length === Object.keys(hashes).length && !isOfEveryWrite))
    return undecided(`it ends at revision ${revision}, before the members differ`);
  const because = `the verified backup ${backupId} has the same data at revision ${revision}`;
  return step({ kind: 'note-verdict', trusted: { members: current[0]!, because }, rejected: [] });
}

/** Whether a drill has verified the backup, and its data cannot have been damaged when it was taken. */
function mayDecide(tenant: TenantRecord, backup: Backup): boolean {
  const agreed = agreementOf(tenant);
  const { proof, member, contentAt, incarnation, damaged, doubted, mismatch } = backup;
  if (proof === undefined || incarnation !== agreed?.incarnation || damaged || doubted || mismatch)
    return false;
  const { witness = member } = proof;
  return (
    contentAt <= agreed.at ||
    (witness !== member && [member, witness].every((name) => isIndependent(tenant, name, proof.at)))
  );
}
