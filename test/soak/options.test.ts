import { expect, test } from 'vitest';
import { ciRun, readOptions, UsageError } from './options.ts';

test('a run lasts an hour with a random seed, and the run of CI has a fixed seed', () => {
  expect(readOptions([], 99)).toMatchObject({ minutes: 60, seed: 99, firstRound: 1, faultsOnly: false });
  expect(readOptions(['--ci'], 99)).toMatchObject({ ...ciRun, faultsOnly: true });
  const args = ['--minutes', '5', '--seed', '0', '--first-round', '12'];
  expect(readOptions(args, 99)).toMatchObject({ minutes: 5, seed: 0, firstRound: 12 });
});

test.for([
  [['--minutes', '0'], '--minutes must be an integer from 1 to 240, not "0".'],
  [['--minutes', '1h'], '--minutes must be an integer'],
  [['--seed', '4294967296'], '--seed must be an integer from 0 to 4294967295'],
  [['--seed'], 'argument missing'],
  [['--minute', '3'], "Unknown option '--minute'. See npm run soak -- --help."],
  [['3'], "Unexpected argument '3'"],
])('%j is refused', ([args, message]) => {
  expect(() => readOptions(args, 1)).toThrow(UsageError);
  expect(() => readOptions(args, 1)).toThrow(message);
});
