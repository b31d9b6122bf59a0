import type { Dispute, Split } from '../../model/record/consistency.ts';
import type { OrderWork } from './worker.ts';

/** Steps that compare the members' data, and resolve a difference. */
export type ConsistencyStepDefinition =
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
  /**
   * This member's data differs from the majority's. Its snapshots and deltas are marked as suspect, and it produces no
   * more.
   */
  | { readonly kind: 'distrust-backups'; readonly member: string; readonly problem: string }
  | { readonly kind: 'end-dispute'; readonly members: readonly string[] };
