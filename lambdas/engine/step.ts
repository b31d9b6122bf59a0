import type { LogPosition } from '../../contracts/etcd/raft-log.ts';
import type { TenantSpec } from '../../contracts/spec/spec.ts';
import type { TrialOrder } from '../../contracts/wire/admin.ts';
import type { RenewOrder } from '../../contracts/wire/certificates.ts';
import type { WorkOrder, WorkResult } from '../../contracts/wire/work-order.ts';
import type { StartFailure } from '../features/3-maintenance/membership/start-failure-kind.ts';
import type { SweepResult } from '../features/5-oversight/triage/sweep-result.ts';
import type { Backup, BackupReason } from '../model/backup.ts';
import type { Discarded } from '../model/discarded.ts';
import type { DiskFinding } from '../model/disk.ts';
import type { NextPhase } from '../model/record/certificates.ts';
import type { ConditionState } from '../model/record/condition.ts';
import type { Dispute, Split } from '../model/record/consistency.ts';
import type { Accepted, Handover, Listing, Saved, Stage } from '../model/record/handover.ts';
import type { Pin, RestoreReport, RestoreSource } from '../model/record/restore-source.ts';
import type { SlownessChange } from '../model/record/slowness.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { WorkerTask } from '../model/record/worker.ts';
import type { Observation } from './observe/observation.ts';

/** One new member for each entry of `zones`; the step names them. A formed cluster gets one new member at a time. */
export interface RequestMembers {
  readonly kind: 'request-members';
  readonly zones: readonly string[];
  /** etcd version of the new members. @default the spec's, or the one that runs while a minor step has not begun */
  readonly version?: string;
  /** The new member takes the place of this voter, whose task has stopped but which etcd still lists. */
  readonly insteadOf?: string;
  /** `zone` is out since `since`: once `zoneOutageHoldMinutes` have passed, S4 lets other zones take two members. */
  readonly zoneOut?: { readonly zone: string; readonly since: string };
}

/**
 * `unusable`: the objects are intact, but do not yield a database. `failed`: a transient error stopped the drill, which
 * says nothing about the backup.
 */
export type DrillOutcome =
  | {
      readonly kind: 'proven';
      readonly revision: number;
      readonly keys: number;
      readonly hash: number;
      readonly seconds: number;
    }
  | { readonly kind: 'differs' | 'unusable' | 'failed'; readonly problem: string }
  | { readonly kind: 'damaged'; readonly problem: string; readonly key?: string };

/** Requests a worker, a task outside the cluster (features/1-cluster/worker/plan.ts). */
export interface OrderWork {
  readonly kind: 'order-work';
  readonly purpose: WorkerTask['purpose'];
  readonly operationId?: string;
  readonly zone: string;
  /** The worker's disk is made from this EBS snapshot of a kept disk. */
  readonly snapshotId?: string;
  /** The `order-work` handler adds the order id, the bucket and, below `outputPrefix`, the key of the result. */
  readonly order: Omit<WorkOrder, 'orderId' | 'bucket' | 'output'>;
  /** Where the worker publishes its result. Absent for a drill, which publishes nothing. */
  readonly outputPrefix?: string;
}

export type PreparedResult = WorkResult & { readonly output: NonNullable<WorkResult['output']> };

export interface AdvanceHandover {
  readonly kind: 'advance-handover';
  readonly to: Stage['name'];
  readonly message: string;
  /** The members that are seen sealed or stopped. */
  readonly sealed?: readonly string[];
  readonly isIrreversible?: true;
  /** The source for the stage `start`, unless that is the seed. */
  readonly saved?: Saved;
  readonly discarded?: Discarded;
}

/**
 * One idempotent step. Repeating it after a crash must reach the same state, and performing it after the record has
 * moved on must change nothing. functions/shared/step-handlers.ts maps each step to its handler.
 */
export type Step =
  /** The operation begins to change a formed cluster: phase `updating`. */
  | { readonly kind: 'begin-operation' }
  | RequestMembers
  /**
   * Members of the next incarnation, launched while the current one is being replaced. `adopts`: new members of the
   * current incarnation that the next one takes over.
   */
  | { readonly kind: 'request-next'; readonly zones: readonly string[]; readonly adopts: readonly string[] }
  | { readonly kind: 'launch-members'; readonly members: readonly string[] }
  | { readonly kind: 'issue-pki' }
  | { readonly kind: 'create-name' }
  /** The join function tells a nanny to start etcd with initial-cluster-state new. */
  | { readonly kind: 'boot-new'; readonly member: string; readonly incarnation: number }
  | {
      readonly kind: 'latch-cluster';
      readonly incarnation: number;
      readonly clusterId: string;
      /** etcd id by member name. */
      readonly etcdIds: Readonly<Record<string, string>>;
    }
  | { readonly kind: 'publish' }
  /** Compares these members with the source of a migration. */
  | {
      readonly kind: 'verify-copy';
      readonly attempt: number;
      readonly incarnation: number;
      readonly members: readonly string[];
    }
  | { readonly kind: 'fail-attempt'; readonly attempt: number; readonly problem: string }
  /** Records that all tasks of a tenant that has moved have stopped. */
  | { readonly kind: 'end-move' }
  /** Gives up the members of a migration that have never served, and their copy of the source. */
  | { readonly kind: 'discard-members'; readonly incarnation: number; readonly reason: string }
  | {
      readonly kind: 'abandon-incarnation';
      readonly incarnation: number;
      readonly reason: string;
      /** Set if etcd could not start from the source. */
      readonly startFailure?: StartFailure;
      /** The next attempt avoids this zone. */
      readonly badZone?: string;
    }
  /** Stops and forgets a member of a new incarnation whose etcd has never run. Its replacement avoids `badZone`. */
  | {
      readonly kind: 'drop-member';
      readonly member: string;
      readonly reason: string;
      readonly badZone?: string /** The next attempt follows after a back-off. */;
      readonly failed?: true;
    }
  | { readonly kind: 'begin-handover'; readonly cause: Handover['cause']; readonly reason: string }
  | AdvanceHandover
  /** The nannies stop etcd, and keep their tasks and disks. */
  | { readonly kind: 'seal'; readonly members: readonly string[] }
  | { readonly kind: 'unseal'; readonly seals: readonly { readonly member: string; readonly id: string }[] }
  /** Puts a question on the record that an operator answers with `nanny approve`, or takes it back. */
  | { readonly kind: 'ask'; readonly question?: Accepted & { readonly text: string } }
  | {
      readonly kind: 'note-sources';
      readonly listing: Listing;
      /** The final snapshots of members that have stopped in an orderly way, if the handover does not have them yet. */
      readonly found?: readonly Saved[];
    }
  /**
   * A member uploads a snapshot. `backup`: it holds every write. `spare`: a backup from before the seal, in case the
   * survivor is lost too. `source`: it may hold entries that were never committed, so it is no backup.
   */
  | {
      readonly kind: 'save-member';
      readonly member: string;
      readonly purpose: 'source' | 'backup' | 'spare';
      readonly log?: LogPosition;
    }
  /** Records the snapshot that a worker has made from a backup as a candidate. */
  | {
      readonly kind: 'keep-backup';
      readonly pin: Pin;
      readonly result: PreparedResult;
      readonly hasCorruptAlarm?: true;
    }
  /** Replaces a saved snapshot by a worker's copy in which the leases have new IDs. */
  | {
      readonly kind: 'keep-reissued';
      readonly replaces: string;
      readonly source: RestoreSource;
      readonly hasCorruptAlarm?: true;
    }
  /** No worker can open this snapshot. Any other source has to reach its revision, or needs an approval. */
  | { readonly kind: 'reject-source'; readonly source: RestoreSource; readonly problem: string }
  | { readonly kind: 'end-recovery'; readonly reason: string }
  /** Restarts a hung etcd on its own disk. */
  | { readonly kind: 'restart-etcd'; readonly member: string }
  /** Records a decision about a slow member. The steps that carry it out follow from the record. */
  | {
      readonly kind: 'note-slowness';
      readonly message: string;
      readonly change: SlownessChange;
      readonly replace?: Readonly<Record<string, string>>;
    }
  /** Taking a member out of service restarts its etcd, and so does its return. */
  | { readonly kind: 'set-service'; readonly member: string; readonly isOut: boolean }
  /** Changes the spec, because the members have run out of disk space or memory. */
  | {
      readonly kind: 'grow';
      readonly spec: Partial<Pick<TenantSpec, 'storageGiB' | 'size'>>;
      readonly reason: string;
    }
  /** The survivor stops its etcd permanently and builds a one-member cluster from its data. */
  | { readonly kind: 'reseed'; readonly member: string; readonly reissueLeases?: true }
  /** The old cluster is fenced, and the survivor's seed becomes the next incarnation on record. */
  | { readonly kind: 'adopt-seed'; readonly incarnation: number }
  | { readonly kind: 'start-seed'; readonly member: string }
  /** MemberAdd(isLearner) for a joined member; the id etcd gave it is recorded and it turns `learner`. */
  | { readonly kind: 'add-learner'; readonly member: string }
  | { readonly kind: 'promote'; readonly member: string }
  | { readonly kind: 'move-leadership'; readonly from: string; readonly to: string }
  /** MemberRemove in etcd; the member turns `leaving` without an etcd id. Its task is stopped by a later step. */
  | {
      readonly kind: 'remove-member';
      readonly member: string;
      readonly reason: string;
      readonly badZone?: string;
    }
  /** MemberRemove for an unknown member, which a client has added. */
  | { readonly kind: 'remove-stranger'; readonly etcdId: string; readonly reason: string }
  /**
   * MemberUpdate: gives a voter its own peer URL back after a client has changed it. `taken`: another member has that
   * URL, because a client has swapped them. Then the voter gets another form of its own address, which frees the URL
   * that it holds.
   */
  | { readonly kind: 'restore-address'; readonly member: string; readonly taken: boolean }
  /** Uploads a snapshot of a voter that a client has removed from etcd, and then records that it is leaving. */
  | { readonly kind: 'save-removed'; readonly member: string }
  /**
   * Removes members that a client has added and that never started from the only member's disk, which restores its
   * quorum.
   */
  | {
      readonly kind: 'go-alone';
      readonly member: string;
      readonly forget: readonly string[];
      readonly reason: string;
    }
  /** Gives a new cluster the spec's users and state of authentication. */
  | { readonly kind: 'apply-users'; readonly member: string }
  | ({ readonly kind: 'register-names' } & DnsChanges)
  | {
      readonly kind: 'downgrade';
      readonly action: 'validate' | 'enable' | 'cancel';
      readonly version: string;
    }
  /** Starts the binary of another minor version on the same disk, and updates member.made.version. */
  | { readonly kind: 'swap-binary'; readonly member: string; readonly version: string }
  /** Restarts etcd on the same disk with a larger quota, and updates member.made.quotaMiB. */
  | { readonly kind: 'apply-quota'; readonly member: string; readonly quotaMiB: number }
  /** Creates the next CA and adds it to the bundle. */
  | { readonly kind: 'make-authority'; readonly reason: string }
  /** New certificates, and a restart of etcd if it trusts other CAs than `order` says. */
  | { readonly kind: 'renew-certificates'; readonly member: string; readonly order: RenewOrder }
  /** Stops etcd for a few seconds, while the nanny presents a certificate from the next CA to clients. */
  | { readonly kind: 'try-authority'; readonly member: string; readonly order: TrialOrder }
  /** Restarts etcd, which never checks open connections again: a client with a revoked certificate may have one. */
  | { readonly kind: 'end-connections'; readonly member: string }
  /** Every member has the certificates of this phase, so the rotation advances to the next one (model/record/certificates.ts). */
  | { readonly kind: 'advance-authority'; readonly to: NextPhase }
  /** @param kept the number of revisions that stay on purpose */
  | { readonly kind: 'compact'; readonly revision: number; readonly kept: number; readonly nospace: boolean }
  | { readonly kind: 'begin-defragment'; readonly member: string }
  | { readonly kind: 'defragment'; readonly member: string }
  | { readonly kind: 'disarm' }
  /** Records that these voters have the same hash, or opens a dispute. */
  | { readonly kind: 'compare-members'; readonly members: readonly string[]; readonly revision: number }
  /** A worker restores a verified backup, whose hash may show which members are right. */
  | {
      readonly kind: 'consult-backup';
      readonly backupId: string;
      readonly revision: number;
      readonly zone: string;
      readonly order: OrderWork['order'];
    }
  /** Raises the alarm CORRUPT through one of these voters. */
  | { readonly kind: 'block-writes'; readonly member: string }
  /** Records that the difference is confirmed, and that nothing shows yet which copy is right. */
  | { readonly kind: 'confirm-dispute' }
  /** Restarts the etcd of these members with the client port closed, or open again. */
  | { readonly kind: 'set-quarantine'; readonly members: readonly string[]; readonly isQuarantined: boolean }
  /** Has these members upload a snapshot, so that an operator can compare their data. */
  | { readonly kind: 'save-copies'; readonly members: readonly string[] }
  | { readonly kind: 'note-undecided'; readonly problem: string; readonly contradicts?: true }
  /** Records how the hashes have divided the members, and has these members compute them again. */
  | { readonly kind: 'repeat-hashes'; readonly split: Split }
  | {
      readonly kind: 'note-verdict';
      readonly trusted: NonNullable<Dispute['trusted']>;
      readonly rejected: readonly string[];
    }
  | { readonly kind: 'end-dispute'; readonly members: readonly string[] }
  /** Records the snapshot that a worker has published for this restore or clone. */
  | { readonly kind: 'keep-prepared'; readonly operationId: string; readonly result: PreparedResult }
  /** Checks whether the backups have caught up with the target of a restore, and if so chooses among them. */
  | { readonly kind: 'pin-restore'; readonly operationId: string }
  /** Records that the restore has failed, so that its worker can be stopped. */
  | {
      readonly kind: 'note-failed';
      readonly operationId: string;
      readonly reason: string;
      /** The damaged object: the pinned snapshot, or a later delta. */
      readonly damagedKey?: string;
    }
  /** Records the terms on which an operator may skip the disks that are being examined. */
  | { readonly kind: 'note-offer'; readonly offer: Accepted & { readonly text: string } }
  /** Begins EBS snapshots of the disks of these lost members, or notes their progress. */
  | { readonly kind: 'copy-disks'; readonly members: readonly string[] }
  /**
   * What a worker found on the copy of a disk. `alone`: the deltas cannot be used, so the disk is opened again without
   * them.
   */
  | {
      readonly kind: 'note-disk';
      readonly member: string;
      readonly finding: DiskFinding | { readonly kind: 'alone'; readonly problem: string };
      readonly saved?: Saved;
      /** The disk is of an earlier cluster. */
      readonly isFormer?: true;
      /** etcd had found that the members' data differs. */
      readonly hasCorruptAlarm?: true;
      /** The voters of the cluster according to the disk. */
      readonly voters?: number;
    }
  /** Removes disks that are no longer needed. */
  | { readonly kind: 'remove-disks'; readonly volumeIds: readonly string[] }
  /** Sets the spec's etcd version to one that can open the recovery's source. */
  | { readonly kind: 'use-version'; readonly version: string }
  /** The snapshot or a later delta cannot be restored, so the recovery chooses another source. */
  | {
      readonly kind: 'condemn-backup';
      readonly backupId: string;
      /** The damaged object. Absent if all objects are intact: the backup is then marked as suspect. */
      readonly key?: string;
      readonly problem: string;
    }
  /** A clone cannot be created: phase `failed`. */
  | { readonly kind: 'fail-create'; readonly reason: string }
  /** Everything is saved and stopped: phase `hibernated`. */
  | { readonly kind: 'hibernate' }
  /** The hibernation for a deletion has been undone. The deletion stays, and tries again. */
  | { readonly kind: 'end-handover'; readonly reason: string }
  /** A deletion has no write left to save: phase `deleting`. */
  | { readonly kind: 'begin-removal' }
  /** All old members have stopped: the next incarnation, with a new cluster token, is restored from `source`. */
  | { readonly kind: 'new-incarnation'; readonly incarnation: number; readonly source: RestoreSource }
  | { readonly kind: 'begin-remediation'; readonly reason: string }
  /** Records since when quorum is lost, or that it is back. */
  | { readonly kind: 'note-quorum'; readonly lost: boolean }
  /** Records since when these members are unhealthy. A member is replaced only after a waiting period. */
  | { readonly kind: 'note-sick'; readonly members: readonly string[] }
  /** Records since when no member could be started in this zone. */
  | { readonly kind: 'note-zone'; readonly zone: string; readonly since: string }
  /** Raises etcd's quota as far as the disk can hold it: the spec changes, and a `resize` brings it to the members. */
  | { readonly kind: 'raise-quota'; readonly quotaMiB: number; readonly reason: string }
  /** `tried`: what could not be repaired for now and is retried later. */
  | {
      readonly kind: 'end-remediation';
      readonly message: string;
      readonly tried?: 'space' | 'rebalance';
    }
  | { readonly kind: 'stop-tasks'; readonly taskArns: readonly string[]; readonly reason: string }
  | { readonly kind: 'forget-members'; readonly members: readonly string[] }
  | ({ readonly kind: 'deregister-names' } & DnsChanges)
  | { readonly kind: 'delete-name' }
  | OrderWork
  | { readonly kind: 'launch-work' }
  /** The worker has failed for a transient reason: another task tries again, under another name and order id. */
  | { readonly kind: 'retry-work'; readonly name: string; readonly reason: string }
  /** The worker's result has been read or is no longer needed. Its task is stopped and removed from the record. */
  | { readonly kind: 'end-work'; readonly name: string; readonly reason: string }
  /** An operation waits until a full snapshot that was begun after this is published. */
  | { readonly kind: 'want-backup'; readonly reason: BackupReason; readonly operationId: string }
  /** A deletion waits for its final backup and the request seems to be lost, so the backup function is queued again. */
  | { readonly kind: 'call-for-backup' }
  /** Assigns a full snapshot with a new key to this member's nanny. */
  | { readonly kind: 'begin-backup'; readonly member: string; readonly reason: BackupReason }
  /** Starts the snapshot or queries its progress. Once it is published, its manifest is written. */
  | { readonly kind: 'follow-backup'; readonly backupId: string }
  | { readonly kind: 'abandon-backup'; readonly backupId: string; readonly reason: string }
  /** This member's nanny ships the change stream from then on. */
  | {
      readonly kind: 'ship-changes';
      readonly member: string;
      /** Id of the full snapshot from which the change stream is uninterrupted. */
      readonly chain: string;
      readonly afterRevision: number;
      readonly why: string;
      /** The shipping member is about to be removed. */
      readonly isReassignment?: true;
    }
  | { readonly kind: 'stop-shipping'; readonly member: string }
  /**
   * Asks the witness for its hash (HashKV) at the revision. Then a worker restores the backup up to there, to compare.
   */
  | {
      readonly kind: 'begin-drill';
      readonly backupId: string;
      readonly revision: number;
      readonly witness: string;
      readonly zone: string;
      readonly order: OrderWork['order'];
    }
  | { readonly kind: 'note-drill'; readonly backupId: string; readonly outcome: DrillOutcome }
  /** The result of a listing or a drill for a hibernated tenant's snapshot. An inconclusive one changes no condition. */
  | {
      readonly kind: 'note-snapshot';
      readonly result: ConditionState;
      readonly isListed?: true;
      readonly isInconclusive?: true;
      readonly proof?: NonNullable<Backup['proof']>;
      readonly damage?: string;
    }
  /** A listing shows a missing full snapshot (`key` set) or missing deltas (no `key`). */
  | {
      readonly kind: 'note-loss';
      readonly backupId: string;
      readonly key?: string;
      readonly problem: string;
    }
  /**
   * This member's data differs from the majority's. Its snapshots and deltas are marked as suspect, and it produces no
   * more.
   */
  | { readonly kind: 'distrust-backups'; readonly member: string; readonly problem: string }
  /**
   * Deletes objects first, then their manifests: after a crash in between, the next pruning finds the rest by the
   * manifests.
   */
  | {
      readonly kind: 'prune-backups';
      readonly backupIds: readonly string[];
      readonly keys: readonly string[];
      /** `true`: nothing more is left to prune after this step. */
      readonly whole: boolean;
    }
  /** Closes the finished operation and removes it from the record. */
  | {
      readonly kind: 'close-operation';
      readonly message: string;
      readonly failed?: boolean;
      readonly report?: RestoreReport;
    }
  | { readonly kind: 'remove-record' }
  /** The sweep's steps. They change only the record. */
  | { readonly kind: 'record-health'; readonly result: SweepResult }
  | { readonly kind: 'record-rest' };

export interface DnsChanges {
  readonly members: readonly string[];
  /** The record shows these changes, so Cloud Map may be called. */
  readonly isNoted: boolean;
}

export type StepKind = Step['kind'];

type StepByKind = { [S in Step as S['kind']]: S };

/** The result of a plan. `Kinds` are the steps that the plan may return (step-sets.ts); `never` if it only waits. */
export type Decision<Kinds extends StepKind = StepKind> =
  | { readonly kind: 'step'; readonly step: StepByKind[Kinds] }
  /** Nothing to do until something changes. `recheckSeconds`: when to check again if no message arrives. */
  | {
      readonly kind: 'wait';
      /** Stable name for the timeline of the operation, e.g. `wait-for-members`. */
      readonly name: string;
      readonly reason: string;
      readonly recheckSeconds: number;
      /**
       * The reconcile polls, because the change is expected within a few seconds. `record`: another function writes the
       * change to the record, so only the record has to be polled.
       */
      readonly soon?: boolean | 'record';
    }
  /** Defers the operation until the maintenance window, so that it blocks nothing else (features/1-cluster/operations/deferred.ts). */
  | { readonly kind: 'defer'; readonly name: string; readonly reason: string }
  | { readonly kind: 'done' }
  | { readonly kind: 'blocked'; readonly reason: string; readonly recheckSeconds: number };

export type Plan<Kinds extends StepKind = StepKind> = (
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
) => Decision<Kinds>;

export const step = <Kind extends StepKind>(
  wanted: StepByKind[Kind] & { readonly kind: Kind },
): Decision<Kind> => ({ kind: 'step', step: wanted });
