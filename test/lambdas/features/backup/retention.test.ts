import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { retain } from '../../../../contracts/api/backups/retention.ts';
import { hourMs } from '../../../../contracts/lib/time-units.ts';
import { chooseBackup } from '../../../../lambdas/features/2-records/backup/plan/choose.ts';
import { histories, windowOf } from './history.ts';

describe('retention', () => {
  // Up to 200 half hours, so that most windows of 1 to 20 hours begin within the history.
  const cases = fc.record({
    history: histories(200, 30),
    pointInTimeHours: fc.integer({ min: 1, max: 20 }),
    laterMs: fc.nat(40 * 24 * hourMs),
  });

  test('never deletes the newest backup or the newest verified one', () => {
    fc.assert(
      fc.property(cases, ({ history: { catalogue, endMs }, pointInTimeHours, laterMs }) => {
        const { keep } = retain(catalogue, windowOf(pointInTimeHours), new Date(endMs + laterMs));
        const usable = catalogue.backups.filter((backup) => backup.damaged === undefined);
        const ids = keep.backups.map(({ backupId }) => backupId);
        if (usable[0]) expect(ids).toContain(usable[0].backupId);
        const proven = usable.find(({ proof }) => proof !== undefined);
        if (proven) expect(ids).toContain(proven.backupId);
      }),
    );
  });

  test('keeps every second of the point-in-time window restorable, and the newest state', () => {
    fc.assert(
      fc.property(
        cases,
        fc.double({ min: 0, max: 1, noNaN: true }),
        ({ history: { catalogue, endMs }, pointInTimeHours }, share) => {
          const { keep } = retain(catalogue, windowOf(pointInTimeHours), new Date(endMs));
          const deltas = Object.groupBy(keep.deltas, ({ key }) => Number(key.split('/')[2]));
          const after = {
            backups: keep.backups,
            objects: catalogue.objects,
            deltas: deltas as Record<number, (typeof keep.deltas)[number][]>,
          };
          const at = new Date(endMs - share * pointInTimeHours * hourMs).toISOString();
          for (const target of [{ kind: 'time', at }, { kind: 'newest' }] as const) {
            const before = chooseBackup(target, catalogue);
            if (before.kind !== 'chosen') continue;
            expect(chooseBackup(target, after)).toEqual(before);
          }
        },
      ),
    );
  });

  test('keeps only the newest and the newest verified backup after five weeks', () => {
    fc.assert(
      fc.property(cases, ({ history: { catalogue, endMs }, pointInTimeHours }) => {
        const { keep, drop } = retain(
          catalogue,
          windowOf(pointInTimeHours),
          new Date(endMs + 36 * 24 * hourMs),
        );
        expect(keep.backups.filter(({ damaged }) => damaged === undefined).length).toBeLessThanOrEqual(2);
        expect(keep.backups.length + drop.backups.length).toBe(catalogue.backups.length);
      }),
    );
  });

  test('keeps one backup an hour for a day, one a day for a week, and one a week for five weeks', () => {
    const backups = Array.from({ length: 40 * 48 }, (_, n) => {
      const contentAt = new Date(Date.parse('2026-03-01T12:00:00Z') - n * (hourMs / 2)).toISOString();
      return { ...template, backupId: String(9_999 - n), revision: 9_999 - n, contentAt };
    });
    const { keep } = retain(
      { backups, deltas: {}, objects: [] },
      windowOf(2),
      new Date('2026-03-01T12:00:00Z'),
    );
    const ages = keep.backups.map(
      ({ contentAt }) => (Date.parse('2026-03-01T12:00:00Z') - Date.parse(contentAt)) / hourMs,
    );
    expect(ages.filter((age) => age > 2 && age <= 24)).toHaveLength(22);
    expect(ages.filter((age) => age > 24 && age <= 7 * 24).length).toBeLessThanOrEqual(8);
    expect(ages.filter((age) => age > 7 * 24).length).toBeLessThanOrEqual(6);
    expect(Math.max(...ages)).toBeGreaterThan(4 * 7 * 24);
  });
});

const template = {
  tenantId: 'acme',
  incarnation: 1,
  key: 'k',
  sha256: 'f',
  bytes: 1,
  etcdVersion: '3.6.18',
  member: 'maaaaaaaa',
  reason: 'scheduled' as const,
  startedAt: '2026-01-01T00:00:00Z',
  endedAt: '2026-01-01T00:00:00Z',
};
