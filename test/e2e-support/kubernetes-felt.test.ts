import { expect, test } from 'vitest';
import { feltBetween, isAnswered, unseen } from '../e2e/support/kubernetes/felt.ts';
import type { Line } from '../e2e/support/kubernetes/lines.ts';
import { feltCells } from '../e2e/support/kubernetes/row.ts';

const write = (number: number, at: number, ms = 5, error?: string): Line => ({
  did: 'write',
  name: `configmaps/n${number}`,
  at,
  ms,
  ...(error !== undefined && { error }),
});
const see = (number: number, at: number): Line => ({ did: 'see', name: `configmaps/n${number}`, at, ms: 0 });
const probe = (at: number, error?: string): Line => ({ did: 'probe', at, ms: 1, ...(error && { error }) });

test('the longest gap is between two acknowledged writes; a failed write does not end it', () => {
  const lines = [write(1, 100), write(2, 300, 5, 'unavailable'), write(3, 700), write(4, 990)];
  expect(feltBetween(lines, 100, 1_000)).toMatchObject({
    writes: 3,
    failed: 1,
    errors: ['unavailable'],
    longestGapMs: 600,
  });
});

test('a request counts in the period in which it began, even if it ends later', () => {
  const lines = [write(1, 100, 7_000, 'timeout'), write(2, 200)];
  expect(feltBetween(lines, 0, 1_000)).toMatchObject({ slowestMs: 7_000, failed: 1 });
  expect(feltBetween(lines, 1_000, 8_000)).toMatchObject({ slowestMs: 0, failed: 0 });
});

test('the API server is not ready from the first failed probe to the next good one, or to the end', () => {
  const lines = [probe(0), probe(1_000, 'no'), probe(2_000, 'no'), probe(3_000), probe(4_000, 'no')];
  expect(feltBetween(lines, 0, 5_000).notReadyMs).toBe(2_000 + 1_000);
});

test('a watch that ends counts in the period of its end, and the next list shows what it missed', () => {
  const lines: Line[] = [
    write(1, 100),
    see(1, 110),
    write(2, 200),
    { did: 'watch-end', name: 'configmaps', at: 0, ms: 250 },
    { did: 'relist', name: 'configmaps', names: ['configmaps/n1', 'configmaps/n2'], at: 400, ms: 5 },
  ];
  expect(feltBetween(lines, 50, 500)).toMatchObject({ watchesEnded: 1, unseenMs: 200 });
  expect(feltBetween(lines, 300, 500).watchesEnded).toBe(0);
  expect(unseen(lines)).toEqual([]);
  expect(unseen(lines.slice(0, 4))).toEqual(['configmaps/n2']);
});

test('all writes up to a time are answered when none of them is pending', () => {
  const [first, second, third] = [write(1, 100), write(2, 200, 900), write(3, 400)];
  expect(isAnswered([first, third], 300)).toBe(false);
  expect(isAnswered([first, third, second], 300)).toBe(true);
  expect(isAnswered([first, second], 300)).toBe(false);
});

test('the printed row has what the client saw', () => {
  const felt = feltBetween([write(1, 100), see(1, 110)], 0, 1_000);
  expect(
    feltCells({ client: 'kube-apiserver', scenario: 'members 3 → 5', ...felt, lost: 0 }).join(' | '),
  ).toBe('members 3 → 5 | kube-apiserver | 1 | 0 | 0 | 0.90 s | 0.01 s | never | 0 | 0.01 s | kept');
});
