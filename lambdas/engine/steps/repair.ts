import type { SlownessChange } from '../../model/record/slowness.ts';

/** Steps that repair a running cluster. */
export type RepairStepDefinition =
  | { readonly kind: 'begin-remediation'; readonly reason: string }
  /** `tried`: what could not be repaired for now and is retried later. */
  | {
      readonly kind: 'end-remediation';
      readonly message: string;
      readonly tried?: 'space' | 'rebalance';
    }
  /** Records since when quorum is lost, or that it is back. */
  | { readonly kind: 'note-quorum'; readonly lost: boolean }
  /** Records since when these members are unhealthy. A member is replaced only after a waiting period. */
  | { readonly kind: 'note-sick'; readonly members: readonly string[] }
  /** Records since when no member could be started in this zone. */
  | { readonly kind: 'note-zone'; readonly zone: string; readonly since: string }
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
  /** @param kept the number of revisions that stay on purpose */
  | { readonly kind: 'compact'; readonly revision: number; readonly kept: number; readonly nospace: boolean }
  | { readonly kind: 'begin-defragment'; readonly member: string }
  | { readonly kind: 'defragment'; readonly member: string }
  | { readonly kind: 'disarm' }
  /** Raises etcd's quota as far as the disk can hold it: the spec changes, and a `resize` brings it to the members. */
  | { readonly kind: 'raise-quota'; readonly quotaMiB: number; readonly reason: string }
  /** Restarts etcd on the same disk with a larger quota, and updates member.made.quotaMiB. */
  | { readonly kind: 'apply-quota'; readonly member: string; readonly quotaMiB: number };
