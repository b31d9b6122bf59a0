import type { StartFailureCause } from '../../features/3-maintenance/membership/start-failure-kind.ts';

/** Steps that create, migrate and delete a cluster. */
export type LifecycleStepDefinition =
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
  | {
      readonly kind: 'abandon-incarnation';
      readonly incarnation: number;
      readonly reason: string;
      /** Set if etcd could not start from the source. */
      readonly startFailure?: StartFailureCause;
      /** The next attempt avoids this zone. */
      readonly badZone?: string;
    }
  /** A clone cannot be created: phase `failed`. */
  | { readonly kind: 'fail-create'; readonly reason: string }
  /** Compares these members with the source of a migration. */
  | {
      readonly kind: 'verify-copy';
      readonly attempt: number;
      readonly incarnation: number;
      readonly members: readonly string[];
    }
  | { readonly kind: 'fail-attempt'; readonly attempt: number; readonly problem: string }
  /** Gives up the members of a migration that have never served, and their copy of the source. */
  | { readonly kind: 'discard-members'; readonly incarnation: number; readonly reason: string }
  /** Records that all tasks of a tenant that has moved have stopped. */
  | { readonly kind: 'end-move' }
  /** A deletion has no write left to save: phase `deleting`. */
  | { readonly kind: 'begin-removal' }
  /** Removes disks that are no longer needed. */
  | { readonly kind: 'remove-disks'; readonly volumeIds: readonly string[] }
  | { readonly kind: 'delete-name' };
