import { describe, expect, test } from 'vitest';
import { changeRate } from '../../console/model/graphs.ts';
import { momentOf, placeOf, ticksOf, timeLineOf } from '../../console/model/time-line.ts';
import { backupList } from './documents.ts';

const list = backupList('acme');
const now = Date.now();
const hourMs = 3_600_000;

describe('the line of backups', () => {
  test('shows the restorable range, and which full backups are proven or damaged', () => {
    const line = timeLineOf(list, now);
    expect(line.points).toHaveLength(24);
    expect(line.points.map(({ is }) => is).filter((is) => is !== 'plain')).toEqual(['damaged', 'proven']);
    expect(line.from).toBeLessThan(line.points[0]!.at);
    expect(placeOf(line, line.to)).toBe(1);
    expect(placeOf(line, line.from - 1)).toBe(0);
  });

  test('of the last hour shows that hour alone', () => {
    const line = timeLineOf(list, now, 1);
    expect(line.points).toHaveLength(1);
    expect(line.to - line.from).toBe(hourMs);
  });

  test('can be drawn before the first backup', () => {
    const line = timeLineOf({ ...list, backups: [], restorable: null }, now);
    expect(line.to).toBeGreaterThan(line.from);
    expect(momentOf(line, now - 1_000, now)).toEqual({
      isPossible: false,
      says: 'There is no backup from that time.',
    });
  });

  test.each([1, 24, undefined])('has a few round times below it (%s h)', (hours) => {
    const line = timeLineOf(list, now, hours);
    const ticks = ticksOf(line, 8);
    expect(ticks.length).toBeGreaterThan(1);
    expect(ticks.length).toBeLessThanOrEqual(9);
    for (const tick of ticks) expect(new Date(tick).getSeconds()).toBe(0);
  });
});

describe('a moment', () => {
  const line = timeLineOf(list, now);

  test('of the last day can be restored to the second', () => {
    expect(momentOf(line, now - 2 * hourMs, now)).toEqual({
      isPossible: true,
      says: 'This second can be restored.',
    });
  });

  test('that is not in S3 yet says what is missing', () => {
    expect(momentOf(line, now, now).says).toMatch(/Changes of the last .* are not in S3 yet/);
  });

  test('in a gap has a warning, and the line shows the gap', () => {
    const [from, to] = [now - 3 * hourMs, now - 2 * hourMs];
    const [since, until] = [new Date(from).toISOString(), new Date(to).toISOString()];
    const broken = timeLineOf({ ...list, gaps: [{ cause: 'missing', afterRevision: 7, since, until }] }, now);
    expect(broken.gaps).toEqual([{ from, to }]);
    for (const at of [from + 1_000, to - 1_000]) expect(momentOf(broken, at, now).says).toContain('in a gap');
    for (const at of [from, to]) expect(momentOf(broken, at, now).says).toBe('This second can be restored.');
  });

  test('in the future cannot be restored', () => {
    expect(momentOf(line, now + 60_000, now).isPossible).toBe(false);
  });

  test('before the restorable range has only the full backup before it', () => {
    const short = timeLineOf(
      { ...list, restorable: { ...list.restorable!, from: new Date(now - hourMs).toISOString() } },
      now,
    );
    expect(momentOf(short, now - 5 * hourMs, now).says).toMatch(/only the full backup/);
  });
});

test('writes per second follow from the revisions of the backups', () => {
  const { times, values } = changeRate(list);
  expect(times).toHaveLength(values.length);
  expect([...times].sort((a, b) => a - b)).toEqual(times);
  expect(Math.min(...values)).toBeGreaterThanOrEqual(0);
  expect(values.at(-1)).toBeCloseTo(49_330 / 1_257, 0);
});
