import type { Backup, BackupReason } from '../../../contracts/api/backups/backup.ts';
import type { ConditionState } from '../../model/record/condition.ts';
import type { OrderWork } from './worker.ts';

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

/** Steps that take, verify and prune backups. */
export type BackupStepDefinition =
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
   * Deletes objects first, then their manifests: after a crash in between, the next pruning finds the rest by the
   * manifests.
   */
  | {
      readonly kind: 'prune-backups';
      readonly backupIds: readonly string[];
      readonly keys: readonly string[];
      /** `true`: nothing more is left to prune after this step. */
      readonly whole: boolean;
    };
