import type { Log } from '../../contracts/lib/log.ts';
import type { Cell } from '../model/cell.ts';
import type { Clock, Ids } from './ports/clock.ts';
import type { Dispatcher } from './ports/dispatcher.ts';
import type { Resolver } from './ports/dns.ts';
import type { FleetStore } from './ports/fleet.ts';
import type { MetricSink } from './ports/metrics.ts';
import type { NannyClient } from './ports/nanny.ts';
import type { CertificateIssuer } from './ports/pki.ts';
import type { TaskRuntime, Volumes } from './ports/tasks.ts';
import type { TenantStore } from './ports/tenant-store.ts';

export interface SweepDeps {
  readonly cell: Cell;
  readonly store: TenantStore;
  /** Used instead of `store` for what the sweeps of a batch share. */
  readonly fleet?: Pick<FleetStore, 'getZoneClosure' | 'claim' | 'bookedMs'>;
  readonly runtime: Omit<TaskRuntime, 'launch' | 'stop'>;
  readonly volumes: Pick<Volumes, 'list' | 'listKept' | 'remove'>;
  readonly nannies: NannyClient;
  readonly pki: Pick<CertificateIssuer, 'fingerprint'>;
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  readonly ids: Ids;
  readonly log: Log;
  readonly metrics: MetricSink;
  readonly resolver?: Resolver;
}
