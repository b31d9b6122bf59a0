import { expect, test } from 'vitest';
import { after, slow } from './support.ts';

test.each([
  [undefined, /its disk is slow \(a sync takes \d{3} ms on \w+, 4 ms on \w+, 4 ms on \w+\)/],
  ['processor', /too little processor time/],
  ['network', /network connection to the other members is slow/],
])('a slow leader (%s) loses its leadership, then its clients, then its place', async (cause, named) => {
  const { taken, secondsTo, text } = await after([slow('leader', { cause })]);
  expect(taken).toEqual(['demoted', 'out', 'removed']);
  expect(secondsTo('demoted')).toBeLessThan(15);
  expect(secondsTo('out')).toBeLessThan(30);
  expect(text).toMatch(named);
});

test.each([
  ['a hiccup', { forS: 4 }, []],
  ['one stall', { forS: 12 }, []],
  ["a client's short bursts", { cause: 'burst', alternateS: 3 }, []],
  ["a client's long bursts", { cause: 'burst', alternateS: 10 }, []],
  ["load and a snapshot that together use up the member's CPU", { cause: 'load-and-snapshot', forS: 60 }, []],
  ['a fault that ends', { forS: 30 }, ['out', 'returned']],
  ['an intermittent fault', { alternateS: 20 }, ['out', 'removed']],
  ['short stalls that keep coming', { alternateS: 3 }, ['out', 'removed']],
])('%s', async (_what, fault, expected) => {
  expect((await after([slow('follower', fault)])).taken).toEqual(expected);
});

test('a member that relapses is replaced', async () => {
  const { taken } = await after([slow('follower', { forS: 30 }), slow('follower', { atS: 500, forS: 30 })]);
  expect(taken).toEqual(['out', 'returned', 'out', 'removed']);
});

test.each([
  ['leader', false, []],
  ['client', false, []],
  ['leader', true, ['demoted']],
])(
  'overload that follows the %s (hidden: %s) takes no member out of service',
  async (follows, isHidden, expected) => {
    const { taken, text } = await after([{ kind: 'overload', follows, isHidden, forS: 500 }]);
    expect(taken).toEqual(expected);
    expect(text).toContain('MembersResponsive is False');
  },
);

test('a heavy client that slows its next member too ends the mitigation', async () => {
  const { taken } = await after([{ kind: 'overload', follows: 'client', isHidden: true }]);
  expect(taken.filter((step) => step !== 'demoted')).toEqual(['out', 'returned']);
});

test.each([
  ['two slow members of three', [slow('leader'), slow('follower')], {}],
  ['a sole member', [slow('leader')], { spec: { members: 1 } }],
  [
    'a paused tenant',
    [slow('leader', { forS: 300 })],
    { wishes: [{ id: 0, kind: 'pause', atS: 90, forS: 400 }] },
  ],
])('%s: slowness is only reported', async (_what, faults, more) => {
  const { taken, text } = await after(faults, more);
  expect(taken).toEqual([]);
  expect(text).toMatch(/MembersResponsive is False.*a sync takes \d{3} ms/);
});

test('if another member fails, the slow one keeps voting, and returns after the repair', async () => {
  const { taken, incarnations, longestOutageS } = await after([
    slow('follower', { forS: 60 }),
    { kind: 'task-dies', victim: 'leader', atS: 140, forS: 1 },
  ]);
  expect(taken.filter((step) => step !== 'demoted')).toEqual(['out', 'removed', 'returned']);
  expect(longestOutageS).toBeLessThan(10);
  expect(incarnations).toBe(1);
});

test('an unhealthy member is replaced at once on request', {
  tags: 'exhaustive',
  timeout: 120_000,
}, async () => {
  const cut = { kind: 'cut', victim: 0, from: 'peers', way: 'both' };
  const spec = { members: 3, unreachableSeconds: 600 };
  const wishes = [0, 1, 2].map((victim) => ({ id: victim, kind: 'replace', victim, atS: 130, forS: 1 }));
  const runs = await Promise.all(wishes.map((wish) => after([cut], { spec, wishes: [wish] })));
  expect(Math.min(...runs.map(({ secondsTo }) => secondsTo('removed')))).toBeLessThan(45);
});

test('the restart that sends clients away does not cost a large member its place after a brief fault', async () => {
  const cut = { kind: 'cut', victim: 'follower', from: 'peers', way: 'both', forS: 14 };
  expect((await after([cut], { dataMiB: 1_500 })).taken).toEqual(['out', 'returned']);
});

test('a leader with a slow disk loses its leadership although its processor is busy', async () => {
  const { taken, secondsTo } = await after([slow('leader', { cause: 'busy-disk' })]);
  expect(taken).toEqual(['demoted']);
  expect(secondsTo('demoted')).toBeLessThan(15);
});

test('an operation does not delay the move of leadership', async () => {
  const wishes = [{ id: 0, kind: 'scale', members: 5, atS: 80, forS: 1 }];
  const tasks = { startMs: 25_000, stopMs: 30_000 };
  const { secondsTo } = await after([slow('leader')], { wishes, tasks, dataMiB: 1_000 });
  expect(secondsTo('demoted')).toBeLessThan(15);
});

test('after a replacement, another slow leader is handled as quickly', async () => {
  const { taken } = await after([slow('leader', { forS: 200 }), slow('leader', { atS: 400, forS: 45 })]);
  expect(taken).toEqual(['demoted', 'out', 'removed', 'demoted', 'out', 'returned']);
});

test('a member that is out of service does not count as healthy', async () => {
  const { text } = await after([slow('follower', { forS: 60 })]);
  expect(text).toMatch(/AllMembersHealthy is False.*Out of service, but still voting/);
});
