import type { Log } from '../../contracts/lib/log.ts';
import type { Clock, Ids } from '../engine/ports/clock.ts';
import type { Dispatcher } from '../engine/ports/dispatcher.ts';
import type { Resolver } from '../engine/ports/dns.ts';
import type { FleetStore } from '../engine/ports/fleet.ts';
import type { MetricSink } from '../engine/ports/metrics.ts';
import type { TenantStore } from '../engine/ports/tenant-store.ts';
import type { Cell } from '../model/cell.ts';

export interface ReconcileDeps {
  readonly cell: Cell;
  readonly store: TenantStore;
  /** Used instead of `store` for what the reconciles of a batch share. */
  readonly fleet?: Pick<FleetStore, 'getZoneClosure' | 'claim' | 'bookedMs'>;
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  readonly ids: Ids;
  readonly log: Log;
  /** Controllers publish the tenant's metrics too, because the sweep may not run for hours while an operation waits. */
  readonly metrics?: MetricSink;
  /** Without it, a DNS record counts as soon as Cloud Map has confirmed it. */
  readonly resolver?: Resolver;
}
