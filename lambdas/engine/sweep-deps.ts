import type { Log } from '../../contracts/lib/log.ts';
import type { Cell } from '../model/cell.ts';
import type {
  Clock,
  Dispatcher,
  FleetStore,
  Ids,
  MetricSink,
  NannyClient,
  Pki,
  Resolver,
  TaskRuntime,
  TenantStore,
  Volumes,
} from './ports/index.ts';

export interface SweepDeps {
  readonly cell: Cell;
  readonly store: TenantStore;
  /** Used instead of `store` for what the sweeps of a batch share. */
  readonly fleet?: Pick<FleetStore, 'getZoneClosure' | 'claim' | 'bookedMs'>;
  readonly runtime: Omit<TaskRuntime, 'launch' | 'stop'>;
  readonly volumes: Pick<Volumes, 'list' | 'listKept' | 'remove'>;
  readonly nannies: NannyClient;
  readonly pki: Pick<Pki, 'fingerprint'>;
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  readonly ids: Ids;
  readonly log: Log;
  readonly metrics: MetricSink;
  readonly resolver?: Resolver;
}
