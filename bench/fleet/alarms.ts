import type { Log } from '../../contracts/lib/log.ts';
import type { Ids } from '../../lambdas/engine/ports/clock.ts';
import type { MetricSink } from '../../lambdas/engine/ports/metrics.ts';
import type { TenantStore } from '../../lambdas/engine/ports/tenant-store.ts';
import { adviseTenant } from '../../lambdas/features/1-cluster/sizing/steps.ts';
import { ensureAlarms } from '../../lambdas/features/5-oversight/monitoring/steps.ts';
import { AlarmBoard, boardSettings, type Page } from '../../test/fakes/sim/alarm-board.ts';
import type { VirtualClock } from '../../test/fakes/sim/virtual-clock.ts';

/** CloudWatch with the product's alarms at their default settings, and the alarms function in front of it. */
export class FleetAlarms {
  readonly #board: AlarmBoard;
  readonly #clock: VirtualClock;

  constructor(clock: VirtualClock) {
    this.#clock = clock;
    this.#board = new AlarmBoard(() => clock.now().getTime());
    const evaluate = (): void => {
      clock.at(60_000, evaluate);
      this.#board.evaluate(clock.now().getTime());
    };
    evaluate();
  }

  get pages(): readonly Page[] {
    return this.#board.pages;
  }

  sink(cellId: string): MetricSink {
    return this.#board.sink(cellId);
  }

  async ensure(ports: { store: TenantStore; ids: Ids; log: Log }, tenantId: string): Promise<unknown> {
    const deps = { ...ports, clock: this.#clock };
    const ensure = async () => {
      this.#board.register((await ports.store.get(tenantId))!);
      return { changed: 0, unfinished: false, firing: [] };
    };
    await ensureAlarms(
      { ...deps, settings: boardSettings, alarms: { ensure, tenants: async () => [] } },
      tenantId,
    );
    return adviseTenant({ ...deps, loads: { hours: async () => [] } }, tenantId);
  }
}
