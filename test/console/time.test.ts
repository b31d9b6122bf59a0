import { afterEach, expect, test, vi } from 'vitest';
import { pickedTime } from '../../console/model/time.ts';

afterEach(() => void vi.unstubAllEnvs());

test("a picked time is in the browser's zone, unless a change of the clocks repeats or skips it", () => {
  vi.stubEnv('TZ', 'Europe/Berlin');
  expect(pickedTime('2026-07-17T14:00:03')).toEqual([Date.parse('2026-07-17T12:00:03Z'), '']);
  expect(pickedTime('2026-10-25T02:30')).toEqual([undefined, expect.stringContaining('occurs twice')]);
  expect(pickedTime('2026-03-29T02:30')).toEqual([undefined, expect.stringContaining('does not exist')]);
});
