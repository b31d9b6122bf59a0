import type { Observation } from '../../../../engine/observe/observation.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { QuorumView } from '../../../1-cluster/quorum/quorum-view.ts';

/** A formed cluster as one reconcile sees it. */
export interface Cluster {
  readonly tenant: TenantRecord;
  readonly observation: Observation;
  readonly now: Date;
  readonly view: QuorumView;
  /** The Availability Zones of its cell. */
  readonly zones: readonly string[];
}
