import { afterEach, expect, test, vi } from 'vitest';
import { machineZone } from '../../cli/system/machine-zone.ts';
import { readTime } from '../../contracts/api/values/times.ts';

const now = new Date('2026-12-19T11:00:00Z');
afterEach(() => void vi.unstubAllEnvs());

/** @param system what `date` gets instead, for a machine that Node.js misreads */
function read(tz: string, text: string, system: object = {}): string {
  vi.stubEnv('TZ', tz);
  return readTime(text, { now, zone: machineZone({ ...process.env, ...system }) }).toISOString();
}

test.each([
  ['America/New_York', '19:00'],
  [':America/New_York', '19:00'],
  ['JST-9', '05:00'],
  ['GMT+2', '16:00'],
  ['UTC', '14:00'],
  ['', '14:00'],
])('with TZ=%s, 14:00 is %s UTC', (tz, utc) => {
  expect(read(tz, '2026-01-15 14:00')).toBe(`2026-01-15T${utc}:00.000Z`);
});

test.each([
  ['has rules', 'CET-1CEST,M3.5.0,M10.5.0/3', {}, 'date says +01:00, and Node.js +00:00'],
  ['is mounted over UTC', 'UTC', { TZ: 'America/New_York' }, 'such as 2026-01-15T14:00-05:00'],
  ['is misspelled', 'Europe/Berlyn', {}, 'TZ=Europe/Berlyn names none'],
  ['lacks its file', 'Asia/Tokyo', { TZDIR: '/nonexistent' }, 'date says +00:00, and Node.js +09:00'],
  ['cannot be checked', '', { PATH: '/nonexistent' }, 'date does not run'],
])("if the machine's zone %s, only a time without a zone is refused", (_, tz, system, reason) => {
  expect(() => read(tz, '2026-01-15 14:00', system)).toThrow(/^has no time zone/);
  expect(() => read(tz, '2026-01-15 14:00', system)).toThrow(reason);
  expect(read(tz, '2026-01-15T14:00:00Z', system)).toBe('2026-01-15T14:00:00.000Z');
  expect(read(tz, '2026-01-15 15:00 CET', system)).toBe('2026-01-15T14:00:00.000Z');
  expect(read(tz, 'an hour ago', system)).toBe('2026-12-19T10:00:00.000Z');
});

test('a name in TZ is enough on a machine without date', () => {
  expect(read('Asia/Tokyo', '2026-01-15 14:00', { PATH: '/nonexistent' })).toBe('2026-01-15T05:00:00.000Z');
});

test('an age in words is refused if the clocks have changed since', () => {
  vi.stubEnv('TZ', 'Europe/Berlin');
  const reader = { now: new Date('2026-03-29T01:10:00Z'), zone: 'Europe/Berlin' };
  expect(() => readTime('an hour ago', reader)).toThrow('write an age such as');
  expect(readTime('1h ago', reader).toISOString()).toBe('2026-03-29T00:10:00.000Z');
});
