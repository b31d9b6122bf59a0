import { expect, test } from 'vitest';
import { chaosActionSchema } from '../../local/chaos/actions.ts';
import { faultGroups } from './faults.ts';
import { ciRun } from './options.ts';
import { describeRound, drawRound, drawRounds, shortestRoundSeconds, withRequest } from './schedule.ts';

const faults = Object.values(faultGroups).flat();
const described = (...args) => drawRounds(...args).map(describeRound);

test('the seed determines the schedule, and a run can start at any of its rounds', () => {
  expect(described(7, 1, 10)).toEqual(described(7, 1, 10));
  expect(described(7, 1, 10)).not.toEqual(described(8, 1, 10));
  expect(described(7, 5, 1)[0]).toBe(described(7, 1, 10)[4]);
});

test('each round has two or three different faults that overlap, and at least one affects the members', () => {
  for (const round of drawRounds(1, 1, 240)) {
    const kinds = new Set(round.faults.map(({ fault }) => fault));
    expect([2, 3]).toContain(kinds.size);
    expect(round.faults).toHaveLength(kinds.size);
    expect([...kinds].some((fault) => !faultGroups.infrastructure.includes(fault))).toBe(true);
    // This also holds for a round that the end of the run cuts short.
    const earliestEnd = Math.min(round.healAtSeconds, shortestRoundSeconds);
    expect(earliestEnd - round.faults.at(-1).atSeconds).toBeGreaterThanOrEqual(10);
  }
});

test('every fault occurs in a long schedule', () => {
  const drawn = drawRounds(1, 1, 240).flatMap((round) => round.faults.map(({ fault }) => fault));
  expect(new Set(drawn)).toEqual(new Set(faults));
});

test('an hour has hibernations, restores, pauses and cancels, which leave the faults as they are', () => {
  const plain = drawRounds(1, 1, 60);
  const rounds = plain.map((round) => withRequest(1, round));
  const requests = rounds.flatMap(({ request }) => request ?? []);
  expect(new Set(requests.map(({ kind }) => kind))).toEqual(new Set(['hibernate', 'restore', 'pause']));
  expect(requests.some(({ cancelAtSeconds }) => cancelAtSeconds !== undefined)).toBe(true);
  expect(rounds.map(({ request: _request, ...round }) => round)).toEqual(plain);
});

test('the local cloud accepts every fault, and none destroys data', () => {
  for (const fault of faults) {
    const action = chaosActionSchema.parse(fault.action({ tenant: 't', member: 'a', zone: 'z', peer: 'b' }));
    expect(['corrupt', 'flip-backup', 'lose-backup']).not.toContain(action.do);
    expect(action.loseDisks).not.toBe(true);
  }
});

test('of the first two rounds of CI, one stops a majority of the tasks and the other has a partition', () => {
  const rounds = [1, 2].map((number) => drawRound(ciRun.seed, number).faults);
  const stopsMajority = (round) =>
    new Set(round.filter(({ fault }) => fault.name.startsWith('stop-task')).map(({ role }) => role)).size > 1;
  const others = rounds.filter((round) => !stopsMajority(round));
  expect(others).toHaveLength(1);
  expect(others[0].some(({ fault }) => faultGroups.partitions.includes(fault))).toBe(true);
});
