import { expect, test } from 'vitest';
import { MemoryKills } from '../../../../node-image/src/observe/memory-kill.ts';

const MiB = 1024 * 1024;

/** A `small` member, which has 1024 MiB. */
function member(cgroup: 1 | 2) {
  const state = { kills: 3, anonymousMiB: 100, nowMs: 0 };
  const files: Record<string, () => string> = {
    '/proc/self/cgroup': () => (cgroup === 1 ? '4:memory:/ecs/task\n0::/\n' : '0::/\n'),
    [cgroup === 1 ? '/sys/fs/cgroup/memory/ecs/task/memory.oom_control' : '/sys/fs/cgroup/memory.events']:
      () => `oom_kill_disable 0\noom_kill ${state.kills}\n`,
    '/proc/7/status': () => `RssAnon:\t${state.anonymousMiB * 1024} kB\n`,
  };
  const kills = new MemoryKills(
    '672MiB',
    () => state.nowMs,
    (path) => files[path]?.() ?? '',
  );
  const note = (afterMs: number, residentMiB = 200) => {
    state.nowMs += afterMs;
    kills.note(7, { memoryBytes: residentMiB * MiB, watchers: 29_572, dbSize: 20 * MiB });
  };
  return { state, kills, note };
}

test.each([1, 2] as const)('a kill that a cgroup of version %i has counted is explained once', (version) => {
  const { state, kills, note } = member(version);
  note(1_000);
  state.kills += 1;
  expect(kills.explain()).toBe(
    'etcd ran out of memory and was killed (SIGKILL), with 29,572 watchers and a database of 20.0 MiB',
  );
  expect(kills.explain()).toBeUndefined();
});

test('a kill at the memory limit is explained without a counter', () => {
  const { state, kills, note } = member(2);
  state.anonymousMiB = 940;
  note(1_000, 1_000);
  expect(kills.explain()).toContain('ran out of memory');
});

test('neither an earlier kill of another process nor a large mapped database is evidence', () => {
  const { state, kills, note } = member(2);
  state.kills += 1;
  for (let second = 0; second < 60; second++) note(1_000, 1_000);
  expect(kills.explain()).toBeUndefined();
});
