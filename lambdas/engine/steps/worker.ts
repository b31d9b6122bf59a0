import type { WorkOrder, WorkResult } from '../../../contracts/wire/work-order.ts';
import type { WorkerTask } from '../../model/record/worker.ts';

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

/** Steps that run a worker, and prepare the snapshot for a restore with it. */
export type WorkerStepDefinition =
  | OrderWork
  | { readonly kind: 'launch-work' }
  /** The worker has failed for a transient reason: another task tries again, under another name and order id. */
  | { readonly kind: 'retry-work'; readonly name: string; readonly reason: string }
  /** The worker's result has been read or is no longer needed. Its task is stopped and removed from the record. */
  | { readonly kind: 'end-work'; readonly name: string; readonly reason: string }
  /** Checks whether the backups have caught up with the target of a restore, and if so chooses among them. */
  | { readonly kind: 'pin-restore'; readonly operationId: string }
  /** Records the snapshot that a worker has published for this restore or clone. */
  | { readonly kind: 'keep-prepared'; readonly operationId: string; readonly result: PreparedResult }
  /** Records that the restore has failed, so that its worker can be stopped. */
  | {
      readonly kind: 'note-failed';
      readonly operationId: string;
      readonly reason: string;
      /** The damaged object: the pinned snapshot, or a later delta. */
      readonly damagedKey?: string;
    };
