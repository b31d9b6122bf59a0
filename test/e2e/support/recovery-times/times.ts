import type { TenantDocument } from '../../../../lambdas/api-kit/tenant-document.ts';
import type { Operation, TimelineEvent } from '../../../../lambdas/model/operation.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { type EtcdTruth, etcdWitness, isWhole } from '../cloud/etcd-truth.ts';
import { timelineOf } from '../cloud/timeline.ts';
import { until } from '../cloud/until.ts';
import type { Lap, Load } from '../load/load.ts';
import { cellsOf, type RecoveryRow, rowHeadings } from './row.ts';
import type { Scenario, Topic } from './scenarios.ts';

export interface Fault<T extends Topic> {
  readonly load: Load;
  readonly scenario: Scenario<T>;
  /** Causes the fault. The clock starts when it is called. */
  hurt(): Promise<unknown>;
  /** The line of the timeline that is the detection. @default the first one after the fault */
  readonly detects?: (event: TimelineEvent) => boolean;
  /** What etcd must report in addition to the number of serving voters in the spec. */
  readonly healthy?: (truth: EtcdTruth) => boolean;
  /** Settings of the spec that the times depend on, for the table. */
  readonly settings?: string;
  readonly deadlineMs?: number;
}

export interface Measured {
  readonly detectionMs: number;
  readonly repairMs: number;
  readonly lap: Lap;
  readonly truth: EtcdTruth;
  readonly tenant: TenantDocument;
}

/** An operation by request. */
export interface Asked<T extends Topic> {
  readonly load: Load;
  readonly scenario: Scenario<T>;
  /** The clock starts when it is called. */
  ask(): Promise<Operation>;
  /** Runs before the wait for the operation's end. */
  readonly meanwhile?: (operation: Operation) => Promise<unknown>;
  readonly settings?: string;
  readonly deadlineMs?: number;
}

export interface RecoveryTimes<T extends Topic> {
  /** Waits until the operation has succeeded, and checks it against what etcd says. Detection: until it begins. */
  operate(asked: Asked<T>): Promise<{ operation: Operation; lap: Lap; tenant: TenantDocument }>;
  /**
   * Injects a fault into a healthy tenant and waits until it is healthy again: first according to etcd's member list
   * and the members' answers (which ends the measurement), then according to the tenant document.
   */
  measure(fault: Fault<T>): Promise<Measured>;
  /** Ends the loads, counts what was lost, and prints the rows. */
  finish(): Promise<void>;
}

type Row = Omit<RecoveryRow, 'lost'> & { readonly load: Load; readonly nextKey: number };

function rowOf({ lap, ...rest }: Omit<Row, keyof Lap | 'writes'> & { readonly lap: Lap }): Row {
  const { longestGapMs, failed, acknowledged: writes, nextKey } = lap;
  return { ...rest, longestGapMs, failed, writes, nextKey };
}

export function recoveryTimes<T extends Topic>(cloud: TestCloud, topic: T): RecoveryTimes<T> {
  const rows: Row[] = [];
  return {
    async operate({ load, scenario, ask, meanwhile, settings = '', deadlineMs = 180_000 }) {
      await load.lap();
      const askedAt = Date.now();
      const asked = await ask();
      await meanwhile?.(asked);
      const operation = await cloud.ended(asked, deadlineMs);
      const lap = await load.lap();
      const tenant = await calm(cloud, load.tenantId);
      const witness = await etcdWitness(cloud, load.tenantId);
      const truth = await witness.look().finally(() => witness.close());
      if (!isWhole(truth, tenant.spec.members)) {
        throw new Error(`It is over, but etcd says: ${JSON.stringify(truth)}`);
      }
      // Steps from before `ask` do not count: the operation may have waited since, as for its window.
      const first = operation.steps.find(({ startedAt }) => Date.parse(startedAt) >= askedAt);
      const begun = Date.parse(first?.startedAt ?? operation.updatedAt);
      const repairMs = Date.parse(operation.endedAt ?? operation.updatedAt) - begun;
      rows.push(rowOf({ load, scenario, settings, detectionMs: begun - askedAt, repairMs, lap }));
      return { operation, lap, tenant };
    },
    async measure({ load, scenario, hurt, detects = () => true, healthy = () => true, ...rest }) {
      const { tenantId } = load;
      const { deadlineMs = 120_000, settings = '' } = rest;
      const wanted = (await cloud.tenant(tenantId)).spec.members;
      const witness = await etcdWitness(cloud, tenantId);
      try {
        // The repair may be over while a write still waits for its only retry, which must not meet the next fault.
        await load.settles();
        await load.lap();
        const hurtAt = Date.now();
        await hurt();
        const truth = await until(
          `etcd of ${tenantId} to be whole again after: ${scenario}`,
          async () => {
            const seen = await witness.look();
            return isWhole(seen, wanted) && healthy(seen) && seen;
          },
          { deadlineMs, everyMs: 100 },
        );
        const wholeAt = Date.now();
        const lap = await load.lap();
        const detected = await until(`a line about: ${scenario}`, async () =>
          (await timelineOf(cloud, tenantId)).find(
            (event) => Date.parse(event.at) >= hurtAt && detects(event),
          ),
        );
        const tenant = await calm(cloud, tenantId);
        const detectionMs = Date.parse(detected.at) - hurtAt;
        // If etcd had recovered before the timeline reported the fault, the repair itself counts as 0 ms.
        const repairMs = Math.max(0, wholeAt - hurtAt - detectionMs);
        rows.push(rowOf({ load, scenario, settings, detectionMs, repairMs, lap }));
        return { detectionMs, repairMs, lap, truth, tenant };
      } finally {
        witness.close();
      }
    },
    async finish() {
      const done: RecoveryRow[] = [];
      for (const load of new Set(rows.map((row) => row.load))) {
        const { lost } = await load.stop();
        // A fault can also lose writes acknowledged before it, so each row counts the lost writes since the row before.
        const mine = rows.filter((row) => row.load === load);
        mine.forEach(({ load: _load, nextKey, ...row }, index) => {
          const from = mine[index - 1]?.nextKey ?? 0;
          const to = index === mine.length - 1 ? Number.POSITIVE_INFINITY : nextKey;
          done.push({ ...row, lost: lost.filter((number) => number >= from && number < to).length });
        });
      }
      console.log(`Recovery times of ${topic}:`);
      console.log([rowHeadings, ...done.map(cellsOf)].map((cells) => cells.join(' | ')).join('\n'));
    },
  };
}

/** Waits until no operation is running, and the tenant is available with all members healthy. */
export const calm = (cloud: TestCloud, tenantId: string, deadlineMs = 90_000): Promise<TenantDocument> =>
  until(
    `${tenantId} to be available with nothing under way`,
    async () => {
      const tenant = await cloud.tenant(tenantId);
      const still = tenant.remediation === null && tenant.operation === null;
      return (
        tenant.phase === 'available' && still && tenant.members.every(({ healthy }) => healthy) && tenant
      );
    },
    { deadlineMs },
  );
