import { describe, expect, test } from 'vitest';
import { randomOf } from '../fakes/sim/random.ts';
import { workload } from './clients.ts';
import { judge } from './verdict.ts';

const put = (value) => ({ type: 'put', value });
const got = (saw) => ({ type: 'get', saw });
const answered = (invokedAt, returnedAt, operation, revision, key = 'k') => ({
  ...{ client: 0, key, operation, invokedAt, returnedAt, revision },
  outcome: 'ok',
});
const indeterminate = (invokedAt, operation, key = 'k') => ({
  ...{ client: 0, key, operation, invokedAt, returnedAt: Number.POSITIVE_INFINITY },
  outcome: 'unknown',
});

/** @param ledger the revision and the time of each acknowledged write */
function judged({ history = [answered(0, 1, put('a'), 2)], ledger = [[900, 500]], ...rest }) {
  const column = (index) => new Map(ledger.map((write, number) => [number, write[index]]));
  return judge({
    startedAt: 0,
    endedAt: 10_000,
    rounds: [
      { number: 1, startedAt: 100, injected: ['cut', 'pause'] },
      { number: 2, startedAt: 5_000, injected: ['cut', 'slow'] },
    ],
    clients: {
      ...{ history, revisions: column(0), answeredAt: column(1) },
      ...{ acknowledged: ledger.length, retried: 0, failed: [], stoodStillMs: 0 },
    },
    status: [],
    readBack: { lost: [], invented: [] },
    ...rest,
  });
}
const violationsOf = (...history) => judged({ history }).violations;
const containing = (...texts) => texts.map((text) => expect.stringContaining(text));

describe('accepts', () => {
  test('the revision bump of a recovery', () => {
    const bumped = [answered(2, 3, got('a'), 1e9), answered(4, 5, put('b'), 1e9 + 1)];
    expect(violationsOf(answered(0, 1, put('a'), 2), ...bumped)).toEqual([]);
  });

  test('concurrent operations whose answers arrive out of revision order', () => {
    expect(violationsOf(answered(0, 9, put('a'), 2), answered(1, 2, put('b'), 3))).toEqual([]);
  });

  test('an indeterminate write that takes effect much later, or never', () => {
    const before = [answered(0, 1, put('a'), 2), indeterminate(2, put('b')), answered(8, 9, got('a'), 2)];
    expect(violationsOf(...before)).toEqual([]);
    expect(violationsOf(...before, answered(5_000, 5_001, got('b'), 3))).toEqual([]);
  });
});

describe('rejects', () => {
  const [a, b] = [answered(0, 1, put('a'), 2), answered(2, 3, put('b'), 3)];

  test('a stale read, whichever revision it reports', () => {
    expect(violationsOf(a, b, answered(4, 5, got('a'), 3))).toEqual(containing('Not linearizable: k'));
    expect(violationsOf(a, b, answered(4, 5, got('a'), 2))).toEqual(
      containing('Not linearizable: k', 'Revision out of order'),
    );
  });

  test('a stale read of a key that has not changed', () => {
    expect(violationsOf(a, b, answered(4, 5, got(null), 2, 'other'))).toEqual(containing('out of order'));
  });

  test('a write that a recovery lost, although the revision was bumped', () => {
    expect(violationsOf(a, b, answered(4, 5, got('a'), 1e9))).toEqual(containing('Not linearizable'));
  });

  test('a write that gets a revision that a read has already reported', () => {
    expect(violationsOf(a, answered(2, 3, got('a'), 3), answered(4, 5, put('b'), 3))).toEqual(
      containing('out of order'),
    );
  });

  test('a revision that is given out twice, on the shared keys or in the ledger', () => {
    const swap = { type: 'cas', expected: 'a', value: 'c', swapped: true };
    const twice = containing('Reused revision: revision 3 was given to');
    expect(violationsOf(a, answered(2, 3, swap, 3), answered(2, 3, put('b'), 3, 'other'))).toEqual(twice);
    expect(judged({ history: [a, b], ledger: [[3, 1]] }).violations).toEqual(twice);
    expect(judged({ ledger: Array(2).fill([3, 1]) }).violations).toEqual(twice);
  });

  test('lost ledger writes, and lists each with its revision and round', () => {
    const ledger = Array.from({ length: 50 }, (_, number) => [number + 10, number * 200]);
    const lost = Array.from({ length: 30 }, (_, index) => index + 20);
    const { violations, summary } = judged({ ledger, readBack: { lost, invented: [] } });
    expect(violations).toHaveLength(30);
    expect(violations[0]).toBe(
      'Lost write: soak/n/20, revision 30, acknowledged at 1970-01-01T00:00:04.000Z (round 1)',
    );
    expect(violations.at(-1)).toContain('(round 2)');
    expect(summary).toContain('Lost writes     30');
  });

  test.for([
    ['a key that no client wrote', { readBack: { lost: [], invented: ['x'] } }, 'no client wrote: x'],
    ['a ledger that cannot be read back', { readBack: { error: 'timeout' } }, 'read back: timeout'],
    ['a missed deadline', { endedBy: 'too late' }, 'too late'],
    ['an empty ledger', { ledger: [] }, 'nothing was checked'],
    ['a history without answers', { history: [indeterminate(0, put('a'))] }, 'nothing was checked'],
  ])('%s', ([, observed, message]) => {
    expect(judged(observed).violations).toEqual(containing(message));
  });
});

test('availability counts gaps of a second or more, including one that lasts until the end', () => {
  const ledger = [500, 1_000, 3_000, 3_900, 4_800, 5_700, 6_500].map((at) => [at, at]);
  expect(judged({ ledger }).summary).toEqual(
    expect.arrayContaining([
      'Faults          4 of 3 kinds in 2 rounds',
      'Availability    45.00 % of the time',
      'Longest outage  3.5 s, until 1970-01-01T00:00:10.000Z (round 2)',
    ]),
  );
});

/** A correct etcd under the workload for an hour. One in 20 answers is lost, and a few of those writes take effect. */
function hourOfHistory() {
  const random = randomOf(1);
  const values = new Map();
  const stepMs = workload.hotPauseMs / (workload.hotKeys * 3);
  let revision = 1;
  return Array.from({ length: Math.round(3_600_000 / stepMs) }, (_, index) => {
    const key = `k${random.int(1, workload.hotKeys)}`;
    const at = index * stepMs;
    const [from, to] = [at - random.int(0, 50), at + random.int(0, 50)];
    const isLost = random.chance(0.05);
    if (random.chance(0.4)) return answered(from, to, got(values.get(key) ?? null), revision, key);
    const write =
      values.has(key) && random.chance(0.3)
        ? { type: 'cas', expected: values.get(key), value: `v${index}` }
        : put(`v${index}`);
    if (!isLost || random.chance(0.1)) {
      values.set(key, write.value);
      revision += 1;
    }
    return isLost
      ? indeterminate(from, write, key)
      : answered(from, to, { ...write, swapped: true }, revision, key);
  });
}

// It takes about 3 s of processor time. The timeout allows for a busy machine.
test('checks the history of an hour, and finds one stale read at its end', {
  tags: 'exhaustive',
  timeout: 120_000,
}, () => {
  const history = hourOfHistory();
  const ledger = [[1e9, 1]];
  expect(judged({ history, ledger }).violations).toEqual([]);
  const last = history.findLastIndex(({ operation }) => operation.type === 'get');
  const { operation } = history
    .slice(0, -500)
    .findLast((entry) => entry.key === history[last].key && entry.operation.saw);
  const stale = history
    .with(last, { ...history[last], operation })
    .filter(({ key }) => key === history[last].key);
  expect(judged({ history: stale, ledger }).violations).toEqual(containing('Not linearizable'));
});

describe('an outage of more than five minutes', () => {
  const violationsWith = (...status) => judged({ endedAt: 400_000, status }).violations;
  const sample = (at, isReady, isPaging) => ({ at, isReady, isPaging });

  test('is accepted if it has paged in time and is not shown as ready', () => {
    expect(
      violationsWith(sample(1_000, true, false), sample(250_000, false, true), sample(350_000, false, true)),
    ).toEqual([]);
  });

  test('is a violation without a page in time, or while Ready is True', () => {
    expect(violationsWith(sample(350_000, false, true))).toEqual(containing('and no page'));
    expect(violationsWith(sample(250_000, true, true), sample(350_000, true, true))).toEqual(
      containing('Ready is True'),
    );
  });
});
