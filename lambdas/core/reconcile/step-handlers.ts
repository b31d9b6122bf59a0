import type { StepKind } from '../plan/step.ts';
import type { backupPerformers, callForBackupPerformers, wantBackupPerformers } from '../steps/backup.ts';
import type { bootstrapPerformers } from '../steps/bootstrap.ts';
import type { authorityPerformers } from '../steps/ca.ts';
import type { clientChangePerformers } from '../steps/client-changes.ts';
import type { createPerformers } from '../steps/create.ts';
import type { diskPerformers, removeDisksPerformers } from '../steps/disks.ts';
import type { namePerformers } from '../steps/dns.ts';
import type { drillPerformers } from '../steps/drill.ts';
import type { endPerformers } from '../steps/end.ts';
import type { hibernatePerformers } from '../steps/hibernate.ts';
import type { incarnationPerformers, newIncarnationPerformers } from '../steps/incarnation.ts';
import type { launchPerformers } from '../steps/launch.ts';
import type { memberPerformers } from '../steps/members.ts';
import type { FinalStep, Performer } from '../steps/perform.ts';
import type { remediationPerformers } from '../steps/remediation.ts';
import type { remediatePerformers } from '../steps/repair.ts';
import type { reseedPerformers } from '../steps/reseed.ts';
import type { settlePerformers } from '../steps/settle.ts';
import type { spacePerformers } from '../steps/space.ts';
import type { suspectPerformers } from '../steps/suspect.ts';
import type { workPerformers } from '../steps/worker.ts';
import type { closeOperation, removeRecord } from './final-steps.ts';

/** No plan returns `boot-new`. The join function uses it to apply the safety rules before it lets a member start. */
type PlannedStep = Exclude<StepKind, 'boot-new'>;

type From<Factory extends (deps: never) => object> = ReturnType<Factory>;

/** Compiles only if `Index` has a handler of the right type for every step. */
type Complete<Index extends { [K in PlannedStep]: K extends FinalStep ? unknown : Performer<K> }> = Index;

/**
 * The handler of every step. Use "go to definition" on the step's name in square brackets to open it. A step that is
 * missing here, or whose handler does not exist, is a type error.
 */
export type StepHandlers = Complete<{
  'abandon-backup': From<typeof backupPerformers>['abandon-backup'];
  'abandon-incarnation': From<typeof bootstrapPerformers>['abandon-incarnation'];
  'add-learner': From<typeof memberPerformers>['add-learner'];
  'adopt-seed': From<typeof reseedPerformers>['adopt-seed'];
  'advance-authority': From<typeof authorityPerformers>['advance-authority'];
  'apply-quota': From<typeof memberPerformers>['apply-quota'];
  ask: From<typeof endPerformers>['ask'];
  'begin-backup': From<typeof backupPerformers>['begin-backup'];
  'begin-defragment': From<typeof spacePerformers>['begin-defragment'];
  'begin-drill': From<typeof drillPerformers>['begin-drill'];
  'begin-hibernate': From<typeof hibernatePerformers>['begin-hibernate'];
  'begin-operation': From<typeof settlePerformers>['begin-operation'];
  'begin-remediation':
    | From<typeof remediationPerformers>['begin-remediation']
    | From<typeof remediatePerformers>['begin-remediation'];
  'begin-restore': From<typeof incarnationPerformers>['begin-restore'];
  'call-for-backup': From<typeof callForBackupPerformers>['call-for-backup'];
  'choose-disk': From<typeof diskPerformers>['choose-disk'];
  'close-operation': typeof closeOperation;
  compact: From<typeof spacePerformers>['compact'];
  'condemn-backup': From<typeof incarnationPerformers>['condemn-backup'];
  'copy-disks': From<typeof diskPerformers>['copy-disks'];
  'create-name': From<typeof createPerformers>['create-name'];
  defragment: From<typeof spacePerformers>['defragment'];
  'delete-name': From<typeof endPerformers>['delete-name'];
  'deregister-names': From<typeof namePerformers>['deregister-names'];
  disarm: From<typeof spacePerformers>['disarm'];
  'distrust-backups': From<typeof suspectPerformers>['distrust-backups'];
  downgrade: From<typeof memberPerformers>['downgrade'];
  'drop-member': From<typeof endPerformers>['drop-member'];
  'end-connections': From<typeof authorityPerformers>['end-connections'];
  'end-remediation': From<typeof remediatePerformers>['end-remediation'];
  'end-work': From<typeof workPerformers>['end-work'];
  'fail-create': From<typeof incarnationPerformers>['fail-create'];
  'follow-backup': From<typeof backupPerformers>['follow-backup'];
  'forget-members': From<typeof endPerformers>['forget-members'];
  'go-alone': From<typeof clientChangePerformers>['go-alone'];
  grow: From<typeof launchPerformers>['grow'];
  hibernate: From<typeof hibernatePerformers>['hibernate'];
  'issue-pki': From<typeof createPerformers>['issue-pki'];
  'keep-prepared': From<typeof incarnationPerformers>['keep-prepared'];
  'latch-cluster': From<typeof bootstrapPerformers>['latch-cluster'];
  'launch-members': From<typeof launchPerformers>['launch-members'];
  'launch-work': From<typeof workPerformers>['launch-work'];
  'make-authority': From<typeof authorityPerformers>['make-authority'];
  'move-leadership': From<typeof memberPerformers>['move-leadership'];
  'new-incarnation': From<typeof newIncarnationPerformers>['new-incarnation'];
  'note-disk': From<typeof diskPerformers>['note-disk'];
  'note-drill': From<typeof drillPerformers>['note-drill'];
  'note-failed': From<typeof incarnationPerformers>['note-failed'];
  'note-loss': From<typeof drillPerformers>['note-loss'];
  'note-quorum': From<typeof remediatePerformers>['note-quorum'];
  'note-sick': From<typeof remediatePerformers>['note-sick'];
  'note-zone': From<typeof remediatePerformers>['note-zone'];
  'order-work': From<typeof workPerformers>['order-work'];
  promote: From<typeof memberPerformers>['promote'];
  'prune-backups': From<typeof backupPerformers>['prune-backups'];
  publish: From<typeof createPerformers>['publish'] | From<typeof settlePerformers>['publish'];
  'raise-quota': From<typeof remediatePerformers>['raise-quota'];
  'register-names': From<typeof namePerformers>['register-names'];
  'remove-disks': From<typeof removeDisksPerformers>['remove-disks'];
  'remove-member': From<typeof memberPerformers>['remove-member'];
  'remove-record': typeof removeRecord;
  'remove-stranger': From<typeof clientChangePerformers>['remove-stranger'];
  'renew-certificates': From<typeof authorityPerformers>['renew-certificates'];
  'request-members': From<typeof launchPerformers>['request-members'];
  'request-next': From<typeof launchPerformers>['request-next'];
  reseed: From<typeof reseedPerformers>['reseed'];
  'restart-etcd': From<typeof remediatePerformers>['restart-etcd'];
  'restore-address': From<typeof clientChangePerformers>['restore-address'];
  'retry-work': From<typeof workPerformers>['retry-work'];
  'save-last': From<typeof hibernatePerformers>['save-last'];
  'save-spare': From<typeof reseedPerformers>['save-spare'];
  'save-survivor': From<typeof remediatePerformers>['save-survivor'];
  'ship-changes': From<typeof backupPerformers>['ship-changes'];
  'skip-disks': From<typeof diskPerformers>['skip-disks'];
  'start-seed': From<typeof reseedPerformers>['start-seed'];
  'stop-shipping': From<typeof backupPerformers>['stop-shipping'];
  'stop-tasks': From<typeof endPerformers>['stop-tasks'];
  'swap-binary': From<typeof memberPerformers>['swap-binary'];
  'try-authority': From<typeof authorityPerformers>['try-authority'];
  'want-backup': From<typeof wantBackupPerformers>['want-backup'];
}>;
