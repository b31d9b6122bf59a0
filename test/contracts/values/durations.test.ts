import { expect, test } from 'vitest';
import { describeDuration, readDuration } from '../../../contracts/api/values/durations.ts';

test.each([
  ['90s', 90],
  ['30m', 1_800],
  ['24h', 86_400],
  ['7d', 604_800],
  ['2w', 1_209_600],
  ['1y', 31_536_000],
  ['1h30m', 5_400],
  ['1h 30m', 5_400],
  ['1h30', 5_400],
  ['30 min', 1_800],
  ['30 min.', 1_800],
  ['90 Minutes', 5_400],
  ['1.5h', 5_400],
  ['1,5 h', 5_400],
  ['2 days and 4 hours', 187_200],
  ['1 hour, 30 minutes', 5_400],
  ['1:30:00', 5_400],
  ['PT1H30M', 5_400],
  ['P7D', 604_800],
  [' 10 sec ', 10],
])('%s is %d seconds', (text, seconds) => {
  expect(readDuration(text)).toBe(seconds);
});

test.each([
  ['30', 'has no unit: write 30s for seconds or 30m for minutes'],
  ['1:30', 'may mean 1h30m or 1m30s: write one of them'],
  ['3M', 'may mean 3 minutes or 3 months: write 3m or 90d'],
  ['3 months', 'may mean 3 minutes or 3 months: write 3m or 90d'],
  ['1.500h', 'may mean 1.5 or 1500: write one of them'],
  ['soon', 'must be a number and a unit, such as 30m, 24h or 7d'],
  ['P1M', 'must be a number and a unit, such as 30m, 24h or 7d'],
  ['-5m', 'must be a number and a unit, such as 30m, 24h or 7d'],
  ['5m5m', 'must be a number and a unit, such as 30m, 24h or 7d'],
  ['', 'must be a number and a unit, such as 30m, 24h or 7d'],
])('%j %s', (text, message) => {
  expect(() => readDuration(text)).toThrow(message);
});

test('a duration is formatted in whole units', () => {
  expect([0, 59, 5_400, 604_800, 90_061].map(describeDuration)).toEqual([
    '0 s',
    '59 s',
    '1 h 30 min',
    '7 d',
    '1 d 1 h 1 min 1 s',
  ]);
});
