import { expect, test } from 'vitest';
import { runHistory } from './history.ts';
import type { Script } from './script.ts';

const quiet: Script = {
  seed: 1,
  spec: { members: 3 },
  tasks: { startMs: 400, stopMs: 5_000 },
  dataMiB: 512,
  quietS: 900,
  wishes: [],
  faults: [],
};

async function messagesOf(script: Script) {
  const result = await runHistory(script);
  expect(result.problems).toEqual([]);
  return await result.events();
}

test('a drill stops no client', async () => {
  expect((await messagesOf(quiet)).map(({ message }) => message).join()).toMatch(/Drill|verified/);
});

test('a defragmentation takes one member after the other out of DNS, and none counts as failed', async () => {
  const events = await messagesOf({
    ...quiet,
    faults: [{ id: 0, atS: 200, forS: 1, kind: 'fragmentation' }],
  });
  const messages = events.map(({ message }) => message);
  const steps = messages.flatMap(
    (message) => /^(Removed DNS|Database of|Added DNS)/.exec(message)?.[1] ?? [],
  );
  expect(steps.slice(-9)).toEqual(Array(3).fill(['Removed DNS', 'Database of', 'Added DNS']).flat());
  expect(messages.join()).not.toMatch(/MemberUnhealthy|degraded/);
});

test('a restore seals the old cluster only after the new members have loaded the data', async () => {
  const wishes = [{ id: 0, atS: 200, forS: 1, kind: 'restore', back: 0 }] as const;
  const result = await runHistory({ ...quiet, wishes });
  expect(result.problems).toEqual([]);
  const sealing = result.records().find(({ handover }) => handover?.stage.name === 'seal');
  const { token, formedAt } = result.records().at(-1).incarnation;
  const next = Object.values(sealing.members).filter(({ forIncarnation }) => forIncarnation === 2);
  expect(next.map(({ loaded }) => loaded)).toEqual([token, token, token]);
  // In virtual time, the load alone takes 20 s.
  expect(Date.parse(formedAt) - Date.parse(sealing.handover.stage.since)).toBeLessThan(20_000);
});

test('a large member that was damaged is found after its crash, although etcd starts without its check', async () => {
  const faults = [
    { id: 0, atS: 400, forS: 1, kind: 'corruption', victim: 1, uncheckedS: 3_000 },
    { id: 1, atS: 401, forS: 1, kind: 'etcd-dies', victim: 1 },
  ] as const;
  const events = await messagesOf({ ...quiet, faults });
  expect(events.map(({ message }) => message).join()).toMatch(/the data of the members differs at revision/);
});
