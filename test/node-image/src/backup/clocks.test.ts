import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { holesIn, mergeMarks, withoutTimesIn } from '../../../../contracts/backup/time-marks.ts';
import { marksFor } from '../../../../node-image/src/backup/delta-marks.ts';
import { Pending } from '../../../../node-image/src/backup/pending.ts';
import { TimeLog } from '../../../../node-image/src/backup/time-log.ts';
import { Reporter } from '../../../../node-image/src/control-plane/reporter.ts';
import { ControlPlaneClock } from '../../../../node-image/src/lib/clock.ts';

const start = Date.parse('2026-06-01T00:00:00Z');

/** A nanny on a host with faulty clocks. Its cluster has one revision for each millisecond of true time. */
class Host {
  real = start;
  wall = start;
  monotonic = 1;
  /** The errors of the control plane's next answers. */
  errors: number[] = [];
  isCutOff = false;
  reports = 0;
  during: { read?: () => void; report?: () => void } = {};
  readonly #sleepers: (() => void)[] = [];
  readonly clock = new ControlPlaneClock();
  readonly #timing = {
    now: this.clock.now,
    checked: this.clock,
    random: () => 0,
    sleep: () => new Promise<void>((resolve) => this.#sleepers.push(resolve)),
  };
  readonly times = new TimeLog(this.#timing);
  readonly #status = { etcd: { restarts: 0 }, alarms: [] };
  #reporter: Reporter | undefined;

  async run(seconds: number) {
    this.#reporter ??= this.#start();
    for (let n = 0; n < 2 * seconds; n += 1) {
      for (const clock of ['real', 'wall', 'monotonic']) this[clock] += 500;
      for (const wake of this.#sleepers.splice(0)) wake();
      this.#reporter.offer(this.#status as never);
      await new Promise(setImmediate);
    }
  }

  suspend = () => {
    this.real += 20_000;
    this.wall += 20_000;
  };

  changeStatus() {
    this.#status.etcd.restarts += 1;
  }

  get marks() {
    return this.times.between(0, Number.POSITIVE_INFINITY);
  }

  #interrupt(call: 'read' | 'report') {
    this.during[call]?.();
    delete this.during[call];
  }

  #start() {
    const call = async () => {
      this.#interrupt('read');
      return { header: { revision: this.real - start } };
    };
    const report = async () => {
      if (this.isCutOff) throw new Error('unreachable');
      this.reports += 1;
      const ms = this.real + (this.errors.shift() ?? 0);
      this.#interrupt('report');
      this.clock.observe({ sentAt: this.monotonic, receivedAt: this.monotonic, beganMs: ms, endedMs: ms });
      return { leave: false };
    };
    const reporter = new Reporter({ report } as never, { log: { warn() {} }, timing: this.#timing } as never);
    void reporter.run();
    void this.times.run(() => ({ call }) as never, new AbortController().signal);
    return reporter;
  }
}

let host: Host;
beforeEach(() => {
  host = new Host();
  vi.spyOn(Date, 'now').mockImplementation(() => host.wall);
  vi.spyOn(performance, 'now').mockImplementation(() => host.monotonic);
});
afterEach(() => vi.restoreAllMocks());

const untrue = (marks = host.marks) =>
  marks.filter(
    ({ revision, reachedAt, currentAt }) => reachedAt < start + revision || currentAt > start + revision,
  );

function expectExactTime() {
  expect(untrue()).toEqual([]);
  expect(holesIn(host.marks.slice(-4))).toEqual([]);
  expect(host.marks.at(-1)!.currentAt).toBe(host.real);
}

const faults = {
  'a suspension': () => host.suspend(),
  'a suspension during a read': () => Object.assign(host.during, { read: host.suspend }),
  'a step forwards': () => Object.assign(host, { wall: host.wall + 20_000 }),
  'a step backwards': () => Object.assign(host, { wall: host.wall - 20_000 }),
};

test.each(Object.keys(faults).flatMap((name) => [0, 4_000].map((skew) => [name, skew] as const)))(
  'marks stay true after %s with a skew of %i ms, and are untimed until the control plane answers',
  async (name, skew) => {
    host.wall += skew;
    await host.run(60);
    const early = host.marks.slice(0, 20);
    host.isCutOff = true;
    faults[name]();
    await host.run(5);
    expect(untrue()).toEqual([]);
    expect(holesIn(mergeMarks(host.marks).slice(-2))).toHaveLength(1);
    host.isCutOff = false;
    await host.run(5);
    expectExactTime();
    expect(host.marks.slice(0, 20)).toEqual(early);
    expect(host.reports).toBeLessThanOrEqual(4);
  },
);

test('a right clock costs no further reports', async () => {
  await host.run(60);
  expect(host.reports).toBe(1);
});

test('an answer from before a suspension does not set the clock back', async () => {
  await host.run(5);
  host.during.report = host.suspend;
  host.changeStatus();
  await host.run(5);
  expectExactTime();
});

test('the last read before a suspension is not dated after it', async () => {
  await host.run(5);
  const before = host.real;
  host.suspend();
  const { monotonic: at, real: ms } = host;
  host.clock.observe({ sentAt: at, receivedAt: at, beganMs: ms, endedMs: ms });
  expect(host.marks.at(-1)!.currentAt).toBeLessThanOrEqual(before);
});

test('if the wall clock is stepped only some time after a suspension, the marks in between become void', async () => {
  await host.run(60);
  host.real += 20_000;
  await host.run(15);
  const shipped = host.marks;
  expect(untrue(shipped)).not.toEqual([]);
  const arrival = { revision: host.real - start, seenAtMs: host.clock.now().getTime() };
  host.wall = host.real;
  await host.run(5);
  expectExactTime();
  const { corrections } = host.clock;
  expect(untrue(withoutTimesIn(corrections, shipped))).toEqual([]);
  expect(untrue(await marksFor([arrival], { own: () => [], ofPeers: async () => [] }, corrections))).toEqual(
    [],
  );
});

test.each([
  [20_000, 5],
  [-20_000, 5],
  [20_000, 0],
])('one answer that is wrong by %i ms after %i s changes no mark', async (error, seconds) => {
  await host.run(seconds);
  const before = host.marks;
  host.errors = [error];
  host.changeStatus();
  await host.run(5);
  expectExactTime();
  expect(host.marks.slice(0, before.length)).toEqual(before);
  expect(holesIn(host.marks)).toEqual([]);
});

test('a control plane that does not tell its time leaves the clock as it is', async () => {
  host.errors = [Number.NaN];
  await host.run(5);
  expectExactTime();
});

test.each([
  ['uses the marks of a peer', 0, 5_000],
  ['ignores the marks of a peer whose clock is behind', -20_000, 9_001],
  ['ignores the marks of a peer whose clock is ahead', 20_000, 9_001],
])('a delta %s', async (_what, error, reachedAt) => {
  const mark = (revision: number, ms: number) => ({ revision, reachedAt: start + ms, currentAt: start + ms });
  const marks = await marksFor([{ revision: 2, seenAtMs: start + 9_000 }], {
    own: () => [mark(1, 0)],
    ofPeers: async () => [mark(1, 4_500 + error), mark(2, 5_000 + error)],
  });
  expect(marks[1]!.reachedAt).toBe(start + reachedAt);
  expect(marks[0]!.currentAt).toBeLessThan(start + 5_000);
});

test('a clock that is set back does not delay a delta', async () => {
  const pending = new Pending({ deltaBytes: 999, deltaMs: 10, mostBytes: 999, revisionBytes: 999 });
  pending.begin(2, start);
  pending.commit();
  expect(await pending.due(() => start - 60_000)).toBe(true);
}, 1_000);
