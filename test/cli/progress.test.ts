import { afterEach, expect, test, vi } from 'vitest';
import { showProgress } from '../../cli/local/progress.ts';

afterEach(() => {
  vi.useRealTimers();
});

test('on a terminal, progress is never silent for more than 3 s while something is under way', () => {
  vi.useFakeTimers();
  const said: { at: number; line: string; as: string | undefined }[] = [];
  const reported: string[] = [];
  const begin = Date.now();
  const output = {
    out: (line: string, as?: string) => void said.push({ at: Date.now() - begin, line, as }),
    err: () => {},
  };
  const say = showProgress(
    { now: () => new Date(), output, columns: 80, report: ({ text }) => void reported.push(text) },
    false,
  );
  say('Standing up the stacks');
  vi.advanceTimersByTime(6_000);
  say('Up');
  say.rest();
  vi.advanceTimersByTime(60_000);
  expect(said.map(({ at, line }) => [at, line.replace(/^\[.*?\] */, '')])).toEqual([
    [0, 'Standing up the stacks'],
    [2_500, '… still working'],
    [5_000, '… still working'],
    [6_000, 'Up'],
  ]);
  expect(said.map(({ as }) => as)).toEqual([undefined, 'transient', 'transient', undefined]);
  // Repeated lines are not reported: a cloud in the background that hangs is noticed by its silence.
  expect(reported).toHaveLength(2);
});

test.each([
  ['a pipe', undefined, false],
  ['stderr, with --json', 80, true],
])('in %s, where every line stays, a minute of waiting adds two lines', (_where, columns, json) => {
  vi.useFakeTimers();
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const output = { out: print, err: print };
  showProgress({ now: () => new Date(), output, columns, report: () => {} }, json)('Synthesizing');
  vi.advanceTimersByTime(60_000);
  expect(lines.filter((line) => line.includes('still working'))).toHaveLength(2);
});
