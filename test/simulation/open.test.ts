import { expect, test } from 'vitest';
import { runHistory, timelineOf } from './history.ts';
import { kindOf } from './kinds.ts';
import { isOpenSeed, openHistories } from './open.ts';

// When one of these passes the judge, its fault is fixed: move the script to regressions/.
test.each(openHistories.map((open) => [open.story, open] as const))(
  'the judge still finds this open fault: %s',
  async (_story, { script, problem, timeline }) => {
    const result = await runHistory(script);
    expect(kindOf(result.problems[0] ?? '')).toBe(problem);
    expect((await timelineOf(result)).join('\n')).toContain(timeline);
  },
);

test('a seed is open only if it is listed with the complaint that it has now', () => {
  const open = [{ seeds: { 7: 'G2: N acknowledged writes are lost' } }];
  const isOpen = (number: number, ...problems: string[]) => isOpenSeed({ number, problems }, open);
  expect(isOpen(7, '00:01:00 G2: 3 acknowledged writes are lost')).toBe(true);
  expect(isOpen(8, '00:01:00 G2: 3 acknowledged writes are lost')).toBe(false);
  expect(isOpen(7, '00:01:00 S2: 2 learners')).toBe(false);
  expect(isOpen(7)).toBe(false);
});
