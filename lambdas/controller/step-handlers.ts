import type { StepKind } from '../engine/step.ts';
import type { FinalStep, StepHandler } from '../engine/step-handler.ts';
import type {
  backupHandlers,
  callForBackupHandlers,
  wantBackupHandlers,
} from '../features/backup/steps/backup.ts';
import type { drillHandlers } from '../features/backup/steps/drill.ts';
import type { hibernatedHandlers } from '../features/backup/steps/hibernated.ts';
import type { streamHandlers } from '../features/backup/steps/stream.ts';
import type { suspectHandlers } from '../features/backup/steps/suspect.ts';
import type { authorityHandlers } from '../features/certificates/steps.ts';
import type { compareHandlers, disputeHandlers } from '../features/consistency/steps.ts';
import type { bootstrapHandlers } from '../features/creation/steps/bootstrap.ts';
import type { createHandlers } from '../features/creation/steps/create.ts';
import type { removeDisksHandlers } from '../features/disks/steps.ts';
import type { nameHandlers } from '../features/dns/steps/changes.ts';
import type { handoverHandlers } from '../features/handover/steps/handover.ts';
import type { incarnationHandlers } from '../features/handover/steps/incarnation.ts';
import type { reseedHandlers } from '../features/handover/steps/reseed.ts';
import type { sourceHandlers } from '../features/handover/steps/sources.ts';
import type { endHandlers } from '../features/membership/steps/end.ts';
import type { launchHandlers } from '../features/membership/steps/launch.ts';
import type { memberHandlers } from '../features/membership/steps/members.ts';
import type { settleHandlers } from '../features/membership/steps/settle.ts';
import type { departureHandlers, migrationHandlers } from '../features/migration/steps.ts';
import type { beginRepairHandlers } from '../features/repair/steps/begin.ts';
import type { clientChangeHandlers } from '../features/repair/steps/client-changes.ts';
import type { copyHandlers } from '../features/repair/steps/copies.ts';
import type { quarantineHandlers } from '../features/repair/steps/quarantine.ts';
import type { repairHandlers } from '../features/repair/steps/repair.ts';
import type { slownessHandlers } from '../features/repair/steps/slow.ts';
import type { spaceHandlers } from '../features/repair/steps/space.ts';
import type { preparedHandlers } from '../features/restore-source/steps/prepared.ts';
import type { workHandlers } from '../features/worker/steps.ts';
import type { closeOperation, removeRecord } from '../reconciler/final-steps.ts';
import type { sweepHandlers } from '../sweep/final-steps.ts';

/** No plan returns `boot-new`. The join function uses it to apply the safety rules before it lets a member start. */
type PlannedStep = Exclude<StepKind, 'boot-new'>;

type From<Factory extends (...deps: never[]) => object> = ReturnType<Factory>;

/** Compiles only if `Index` has a handler of the right type for every step. */
type Complete<Index extends { [K in PlannedStep]: K extends FinalStep ? unknown : StepHandler<K> }> = Index;

/**
 * The handler of every step. Use "go to definition" on the step's name in square brackets to open it. A step that is
 * missing here, or whose handler does not exist, is a type error.
 */
export type StepHandlers = Complete<{
  'abandon-backup': From<typeof backupHandlers>['abandon-backup'];
  'abandon-incarnation': From<typeof bootstrapHandlers>['abandon-incarnation'];
  'add-learner': From<typeof memberHandlers>['add-learner'];
  'adopt-seed': From<typeof reseedHandlers>['adopt-seed'];
  'advance-authority': From<typeof authorityHandlers>['advance-authority'];
  'advance-handover': From<typeof handoverHandlers>['advance-handover'];
  'apply-quota': From<typeof memberHandlers>['apply-quota'];
  ask: From<typeof handoverHandlers>['ask'];
  'begin-backup': From<typeof backupHandlers>['begin-backup'];
  'begin-defragment': From<typeof spaceHandlers>['begin-defragment'];
  'begin-drill': From<typeof drillHandlers>['begin-drill'];
  'begin-handover': From<typeof handoverHandlers>['begin-handover'];
  'begin-operation': From<typeof settleHandlers>['begin-operation'];
  'begin-remediation': From<typeof beginRepairHandlers>['begin-remediation'];
  'call-for-backup': From<typeof callForBackupHandlers>['call-for-backup'];
  'close-operation': typeof closeOperation;
  compact: From<typeof spaceHandlers>['compact'];
  'compare-members': From<typeof compareHandlers>['compare-members'];
  'condemn-backup': From<typeof sourceHandlers>['condemn-backup'];
  'consult-backup': From<typeof disputeHandlers>['consult-backup'];
  'copy-disks': From<typeof sourceHandlers>['copy-disks'];
  'create-name': From<typeof createHandlers>['create-name'];
  defragment: From<typeof spaceHandlers>['defragment'];
  'delete-name': From<typeof endHandlers>['delete-name'];
  'deregister-names': From<typeof nameHandlers>['deregister-names'];
  disarm: From<typeof spaceHandlers>['disarm'];
  'discard-members': From<typeof migrationHandlers>['discard-members'];
  'distrust-backups': From<typeof suspectHandlers>['distrust-backups'];
  downgrade: From<typeof memberHandlers>['downgrade'];
  'drop-member': From<typeof endHandlers>['drop-member'];
  'end-connections': From<typeof authorityHandlers>['end-connections'];
  'block-writes': From<typeof disputeHandlers>['block-writes'];
  'confirm-dispute': From<typeof quarantineHandlers>['confirm-dispute'];
  'set-quarantine': From<typeof quarantineHandlers>['set-quarantine'];
  'save-copies': From<typeof copyHandlers>['save-copies'];
  'end-dispute': From<typeof suspectHandlers>['end-dispute'];
  'end-move': From<typeof departureHandlers>['end-move'];
  'end-recovery': From<typeof incarnationHandlers>['end-recovery'];
  'end-remediation': From<typeof repairHandlers>['end-remediation'];
  'end-work': From<typeof workHandlers>['end-work'];
  'fail-attempt': From<typeof migrationHandlers>['fail-attempt'];
  'fail-create': From<typeof preparedHandlers>['fail-create'];
  'follow-backup': From<typeof backupHandlers>['follow-backup'];
  'forget-members': From<typeof endHandlers>['forget-members'];
  'go-alone': From<typeof clientChangeHandlers>['go-alone'];
  grow: From<typeof launchHandlers>['grow'];
  hibernate: From<typeof incarnationHandlers>['hibernate'];
  'issue-pki': From<typeof createHandlers>['issue-pki'];
  'keep-backup': From<typeof sourceHandlers>['keep-backup'];
  'keep-prepared': From<typeof preparedHandlers>['keep-prepared'];
  'keep-reissued': From<typeof sourceHandlers>['keep-reissued'];
  'latch-cluster': From<typeof bootstrapHandlers>['latch-cluster'];
  'launch-members': From<typeof launchHandlers>['launch-members'];
  'launch-work': From<typeof workHandlers>['launch-work'];
  'make-authority': From<typeof authorityHandlers>['make-authority'];
  'move-leadership': From<typeof memberHandlers>['move-leadership'];
  'new-incarnation': From<typeof incarnationHandlers>['new-incarnation'];
  'note-disk': From<typeof sourceHandlers>['note-disk'];
  'note-drill': From<typeof drillHandlers>['note-drill'];
  'note-failed': From<typeof preparedHandlers>['note-failed'];
  'note-loss': From<typeof drillHandlers>['note-loss'];
  'note-offer': From<typeof sourceHandlers>['note-offer'];
  'note-snapshot': From<typeof hibernatedHandlers>['note-snapshot'];
  'note-quorum': From<typeof repairHandlers>['note-quorum'];
  'note-sick': From<typeof repairHandlers>['note-sick'];
  'note-sources': From<typeof sourceHandlers>['note-sources'];
  'note-slowness': From<typeof slownessHandlers>['note-slowness'];
  'note-undecided': From<typeof disputeHandlers>['note-undecided'];
  'note-verdict': From<typeof disputeHandlers>['note-verdict'];
  'note-zone': From<typeof repairHandlers>['note-zone'];
  'order-work': From<typeof workHandlers>['order-work'];
  promote: From<typeof memberHandlers>['promote'];
  'prune-backups': From<typeof backupHandlers>['prune-backups'];
  publish: From<typeof createHandlers>['publish'] | From<typeof settleHandlers>['publish'];
  'raise-quota': From<typeof repairHandlers>['raise-quota'];
  'record-health': From<typeof sweepHandlers>['record-health'];
  'record-rest': From<typeof sweepHandlers>['record-rest'];
  'register-names': From<typeof nameHandlers>['register-names'];
  'reject-source': From<typeof sourceHandlers>['reject-source'];
  'remove-disks': From<typeof removeDisksHandlers>['remove-disks'];
  'remove-member': From<typeof memberHandlers>['remove-member'];
  'remove-record': typeof removeRecord;
  'remove-stranger': From<typeof clientChangeHandlers>['remove-stranger'];
  'renew-certificates': From<typeof authorityHandlers>['renew-certificates'];
  'repeat-hashes': From<typeof disputeHandlers>['repeat-hashes'];
  'request-members': From<typeof launchHandlers>['request-members'];
  'request-next': From<typeof launchHandlers>['request-next'];
  reseed: From<typeof reseedHandlers>['reseed'];
  'restart-etcd': From<typeof repairHandlers>['restart-etcd'];
  'restore-address': From<typeof clientChangeHandlers>['restore-address'];
  'retry-work': From<typeof workHandlers>['retry-work'];
  'save-member': From<typeof sourceHandlers>['save-member'];
  'save-removed': From<typeof clientChangeHandlers>['save-removed'];
  seal: From<typeof handoverHandlers>['seal'];
  'ship-changes': From<typeof streamHandlers>['ship-changes'];
  'set-service': From<typeof slownessHandlers>['set-service'];
  'start-seed': From<typeof reseedHandlers>['start-seed'];
  'stop-shipping': From<typeof backupHandlers>['stop-shipping'];
  'stop-tasks': From<typeof endHandlers>['stop-tasks'];
  'swap-binary': From<typeof memberHandlers>['swap-binary'];
  'try-authority': From<typeof authorityHandlers>['try-authority'];
  'use-version': From<typeof sourceHandlers>['use-version'];
  unseal: From<typeof handoverHandlers>['unseal'];
  'verify-copy': From<typeof migrationHandlers>['verify-copy'];
  'want-backup': From<typeof wantBackupHandlers>['want-backup'];
}>;
