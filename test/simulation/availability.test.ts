import { expect, test } from 'vitest';
import { Availability } from './availability.ts';

/** The complaints about half an hour in which a client tries to write every 10 seconds. */
function complaintsIf(succeeds: (second: number) => boolean, isPaging = false): string[] {
  const complaints: string[] = [];
  let second = 0;
  const world = {
    now: () => new Date(second * 1_000),
    record: () => ({ status: { phase: 'degraded', conditions: [] } }),
    orders: {},
    nodes: () => ({ rafts: [], all: () => [] }),
    names: () => ['member'],
    isItemDamaged: () => false,
  };
  const weather = { isDown: () => false, on: () => [] };
  const clients = { writesByName: 0, probe: () => succeeds(second) };
  const judge = new Availability(world, weather, clients, (what) => complaints.push(what));
  for (; second < 1_800; second += 10) judge.check(() => isPaging);
  return complaints;
}

test('one write every four minutes is an outage, and has to page', () => {
  const rarely = (second: number) => second % 240 === 0;
  expect(complaintsIf(rarely)[0]).toMatch(/% of the writes in 10 min have succeeded, and nothing has paged/);
  expect(complaintsIf(rarely, true)).toEqual([]);
});

test('a single outage of four minutes is within the allowance', () => {
  expect(complaintsIf((second) => second < 900 || second >= 1_140)).toEqual([]);
});
