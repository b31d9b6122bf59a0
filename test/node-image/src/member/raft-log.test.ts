import { expect, test } from 'vitest';
import { RaftLog } from '../../../../node-image/src/member/raft-log.ts';

const ordered = ['--name=a', '--snapshot-count=298', '--snapshot-catchup-entries=198'];
const KiB = 1024;

/** Writes at a steady rate. @returns the MiB that were written when the log became short, or its restart urgent */
function writing(log: RaftLog, until: 'short' | 'urgent' = 'short') {
  const sample = { raftIndex: 0, walBytes: 0 };
  const write = (seconds: number, perSecond: number, bytes: number): number | undefined => {
    for (let second = 1; second <= seconds; second++) {
      sample.raftIndex += perSecond;
      sample.walBytes += perSecond * bytes;
      const hasSwitched = log.note({ ...sample });
      if (until === 'short' ? hasSwitched : log.isUrgent) return (second * perSecond * bytes) / KiB ** 2;
    }
    return undefined;
  };
  return Object.assign(write, { restart: () => Object.assign(sample, { walBytes: 0 }) });
}

test.each([
  ['672MiB', '3.6.16', ordered, ['--name=a', '--snapshot-count=2205', '--snapshot-catchup-entries=2105']],
  ['6048MiB', '3.7.3', ordered, ['--name=a', '--snapshot-count=10000', '--snapshot-catchup-entries=5000']],
  [
    '672MiB',
    '3.5.35',
    ['--experimental-snapshot-catchup-entries=149'],
    ['--experimental-snapshot-catchup-entries=1102'],
  ],
  [undefined, '3.6.16', ordered, ordered],
])('with GOMEMLIMIT=%s, etcd %s starts with a long log', (limit, version, given, expected) => {
  expect(new RaftLog(limit).argumentsFor(given, version)).toEqual(expected);
});

test("a shortened log has the control plane's flags, and is never due again", () => {
  const log = new RaftLog('672MiB');
  const write = writing(log);
  write(60, 30, 1_500 * KiB);
  expect([log.argumentsFor(ordered, '3.6.16'), write(60, 30, 1_500 * KiB)]).toEqual([ordered, undefined]);
});

test('ordinary values, and a short burst of large ones, keep the long log', () => {
  const write = writing(new RaftLog('672MiB'));
  const due = [write(1, 30, 1_500 * KiB), write(600, 3_000, KiB), write(600, 200, 100 * KiB)];
  expect(due).toEqual(Array(3).fill(undefined));
});

test('large values shorten the log long before the memory is full', () => {
  expect(writing(new RaftLog('672MiB'))(60, 20, 1_500 * KiB)).toBeLessThan(672 / 4);
});

test('a member whose memory is nearly full does not wait for its turn', () => {
  const write = writing(new RaftLog('672MiB'), 'urgent');
  write(60, 200, 100 * KiB);
  expect(write(60, 60, 1_500 * KiB)).toBeLessThan(672 - 224);
});

test('what was written before a restart of etcd still counts', () => {
  const write = writing(new RaftLog('672MiB'));
  expect(write(6, 10, 1_024 * KiB)).toBeUndefined();
  write.restart();
  expect(write(6, 10, 1_024 * KiB)).toBeLessThan(50);
});

test('only a nearly full memory is a reason to restart out of turn', () => {
  const written = writing(new RaftLog('672MiB'), 'urgent')(60, 20, 1_500 * KiB);
  expect(written).toBeGreaterThan(0.8 * 672);
  expect(written).toBeLessThan(672);
});
