import { beforeEach, describe, expect, test } from 'vitest';
import { alarmsOf } from '../../../../lambdas/features/5-oversight/monitoring/alarms.ts';
import { echoAlarmsFor } from '../../../../lambdas/features/5-oversight/monitoring/echo-alarms.ts';
import { cellAlarms } from '../../../../lambdas/features/5-oversight/monitoring/fleet-alarms.ts';
import type { FleetMetrics, TenantMetrics } from '../../../../lambdas/model/metric.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { parseRule } from '../../../../local/services/cloudwatch/rule.ts';
import { AlarmBoard, boardSettings } from '../../../fakes/sim/alarm-board.ts';

const recordOf = (tenantId: string, cell: string, members = 3, phase = 'available') =>
  ({
    tenantId,
    cell,
    spec: { members, quotaMiB: 2048 },
    status: { phase, conditions: [] },
    incarnation: { state: 'formed' },
  }) as unknown as TenantRecord;

const cells = { c1: ['a1', 'a2', 'a3'], c2: ['b1', 'b2', 'b3'], c3: ['d1'] };

/** The values that differ from those of a healthy fleet, by cell or tenant. The key `all` is the default. */
interface Situation {
  readonly cells?: Record<string, FleetMetrics | 'silent'>;
  readonly tenants?: Record<string, TenantMetrics | 'silent'>;
}

let now: number;
let board: AlarmBoard;

/** @returns the alarms that have paged during these minutes */
function run(minutes: number, situation: Situation = {}): string[] {
  const before = board.pages.length;
  for (let n = 0; n < minutes; n += 1) {
    for (const [cellId, tenantIds] of Object.entries(cells)) {
      const sink = board.sink(cellId);
      const ofCell = situation.cells?.[cellId] ?? situation.cells?.all;
      if (ofCell === 'silent') continue;
      sink.fleet({ SweepRounds: 1, StormStop: 0, ZoneOutage: 0, PatchStopped: 0, ...ofCell });
      for (const tenantId of tenantIds) {
        const values = situation.tenants?.[tenantId] ?? situation.tenants?.all;
        if (values !== 'silent') sink.tenant(tenantId, { WriteMargin: 1, StuckSeconds: 0, ...values });
      }
    }
    now += 60_000;
    board.evaluate(now);
  }
  return board.pages.slice(before).map(({ alarmName }) => alarmName);
}

beforeEach(() => {
  now = Date.parse('2026-01-01T00:00:00Z');
  board = new AlarmBoard(() => now);
  for (const [cellId, tenantIds] of Object.entries(cells))
    for (const tenantId of tenantIds) board.register(recordOf(tenantId, cellId));
  expect(run(90)).toEqual([]);
});

describe('cells', () => {
  test('page when they are silent, although other cells sweep', () => {
    expect(run(20, { cells: { c2: 'silent' } })).toEqual(['sim-c2-sweep-silent', 'sim-c2-control-plane']);
    expect(board.isFiring('sim-c2-sweep-silent')).toBe(true);
    expect(board.isFiring('sim-sweep-silent')).toBe(false);
    expect(run(2)).toEqual([]);
    expect(board.isFiring('sim-c2-control-plane')).toBe(false);
  });

  test.each([
    [{ Blocked: 1 }, 'control-plane', 'data-at-risk'],
    [{ QuorumAtRiskSeconds: 901 }, 'data-at-risk'],
    [{ UnseenSeconds: 200 }, 'tenants-unseen', 'control-plane'],
    [{ UnreadableRecords: 1 }, 'control-plane', 'data-at-risk'],
    [{ OperationsFailed: 1 }, 'control-plane'],
    [{ StormStop: 1 }, 'storm-stop'],
  ])('page for %j while another cell has the same problem', (values, ...pages) => {
    expect(run(20, { cells: { c1: values } })).toEqual(pages.map((page) => `sim-c1-${page}`));
    expect(run(20, { cells: { c1: values, c2: values } })).toEqual(pages.map((page) => `sim-c2-${page}`));
  });

  test('page once between them for a stopped fleet upgrade', () => {
    expect(run(30, { cells: { all: { PatchStopped: 1 } } })).toEqual(['sim-fleet-patch-stopped']);
  });
});

describe('a storm', () => {
  const storm = (tenants: NonNullable<Situation['tenants']>) => ({
    cells: { c1: { StormStop: 1 } },
    tenants,
  });
  const [atRisk, down] = [{ WriteMargin: 0 }, { WriteMargin: -1 }];

  test('pages once for the lost redundancy of its tenants', () => {
    expect(run(30, storm({ a1: atRisk, a2: atRisk, a3: atRisk }))).toEqual(['sim-c1-storm-stop']);
    expect(board.isFiring('sim/a1/quorum-at-risk')).toBe(true);
    expect(run(60)).toEqual([]);
  });

  test.each([
    atRisk,
    down,
    { WriteMargin: -2 },
    { BackupAgeSeconds: 9_000 },
    { BackupUnprovenSeconds: 9_000 },
  ])('does not suppress %j in another cell', (values) =>
    expect(run(30, storm({ b1: values }))).toEqual(['sim-c1-storm-stop', 'sim/b1/page']),
  );

  test('does not suppress a split brain in its own cell', () => {
    expect(run(30, storm({ a1: { WriteMargin: -2 } }))).toContain('sim/a1/page');
  });

  test('pages once more if its tenants cannot write, and for each that still cannot afterwards', () => {
    expect(run(5, storm({ a1: down, a2: down }))).toEqual(['sim-c1-storm-stop', 'sim-c1-storm-not-writable']);
    expect(run(25, storm({ a1: down, a2: down }))).toEqual([]);
    expect(run(20, { tenants: { a1: down } })).toEqual(['sim/a1/page']);
  });
});

describe('a zone outage', () => {
  const outage = (tenants: Situation['tenants'] = {}): Situation => ({
    cells: { all: { ZoneOutage: 1, Blocked: 1 } },
    tenants: { all: { WriteMargin: 0, StuckSeconds: 9_000 }, ...tenants },
  });

  test('pages once for all cells and tenants', () => {
    const start = { ...outage(), cells: { all: { ZoneOutage: 1, OperationsFailed: 1 } } };
    expect(run(10, start)).toEqual(['sim-zone-outage']);
    expect(run(120, outage())).toEqual([]);
    expect(run(60)).toEqual([]);
    expect(board.isFiring('sim-zone-outage')).toBe(false);
  });

  test.each([{ WriteMargin: -1 }, { WriteMargin: -2 }, { BackupAgeSeconds: 9_000 }])(
    'does not suppress %j',
    (values) => {
      run(30, outage());
      expect(run(6, outage({ b2: values }))).toEqual(['sim/b2/page']);
    },
  );

  test('does not suppress a silent cell', () => {
    run(30, outage({ d1: {} }));
    expect(run(20, { cells: { all: { ZoneOutage: 1 }, c3: 'silent' } })).toEqual([
      'sim-c3-sweep-silent',
      'sim-c3-control-plane',
    ]);
  });

  test('leaves a tenant to page that is not redundant a quarter of an hour afterwards', () => {
    run(30, outage());
    expect(run(14, { tenants: { a1: { WriteMargin: 0 } } })).toEqual([]);
    expect(run(4, { tenants: { a1: { WriteMargin: 0 } } })).toEqual(['sim/a1/page']);
  });
});

describe('a tenant', () => {
  test('does not page for a short failure, nor for one bad value followed by silence', () => {
    expect(run(10, { tenants: { a1: { WriteMargin: 0 } } })).toEqual([]);
    expect(run(1, { tenants: { a2: { WriteMargin: -1 } } })).toEqual([]);
    expect(run(60, { tenants: { a2: 'silent' } })).toEqual([]);
  });

  test('keeps its alarm without data, and loses it when it hibernates', () => {
    expect(run(5, { tenants: { a1: { WriteMargin: -1 } } })).toEqual(['sim/a1/page']);
    run(120, { tenants: { a1: 'silent' } });
    expect(board.isFiring('sim/a1/page')).toBe(true);
    board.register(recordOf('a1', 'c1', 3, 'hibernated'));
    expect(board.isFiring('sim/a1/page')).toBe(false);
  });

  test.each([1, 3])('with %i members has every alarm in the rule that pages', (members) => {
    const { metric, composite } = alarmsOf(recordOf('a1', 'c1', members), boardSettings)!;
    const own = parseRule(composite.rule).names.filter((name) => name.startsWith('sim/'));
    expect(own.sort()).toEqual(metric.map(({ name }) => name).sort());
  });
});

describe('echo alarms', () => {
  test.each([90, 150, 300, 2_000])('of a cell with %i tenants exist, each in at most 150 rules', (most) => {
    const { metric, composite } = cellAlarms({ ...boardSettings, maxTenantsPerCell: most }, 'c2');
    const settings = { ...boardSettings, echoAlarms: echoAlarmsFor(most) };
    const pages = Array.from(
      { length: most },
      (_, n) => alarmsOf(recordOf(`team-${n}`, 'c2'), settings)!,
    ).flatMap(({ composite: page, outage }) => [page, outage]);
    const named = [...composite, ...pages]
      .flatMap(({ rule }) => parseRule(rule).names)
      .filter((name) => name.includes('-echo'));
    for (const echo of new Set(named)) {
      expect(metric.map(({ name }) => name)).toContain(echo);
      expect(named.filter((name) => name === echo).length).toBeLessThanOrEqual(150);
    }
    expect(new Set(named).size).toBe(3 * settings.echoAlarms);
  });
});
