import { expect, test } from 'vitest';
import { sampleEvery } from '../../../sample.ts';
import { runHistory, timelineOf } from '../../../simulation/history.ts';

// The judge fails a history in which one zone could cost the quorum for more than seconds after a step of ours.

const changes = [
  ['a resize of three members', 3, { kind: 'resize', size: 'medium' }, 'promote'],
  ['a replacement among five members', 5, { kind: 'replace', victim: 0 }, 'promote'],
  ['a scale-out', 3, { kind: 'scale', members: 5 }, 'promote'],
  ['a scale-in', 5, { kind: 'scale', members: 3 }, 'remove-member'],
];
const obstacles = [
  ['a pause', 'wishes', { kind: 'pause' }],
  ['a cancel', 'wishes', { kind: 'cancel' }],
  ['an outage of Cloud Map', 'faults', { kind: 'service-down', service: 'cloud-map' }],
  ['a slow member', 'faults', { kind: 'slow-disk', victim: 1 }],
];

for (const [change, members, wish, firstHalf] of changes) {
  const script = {
    ...{
      seed: 3,
      spec: { members },
      tasks: { startMs: 25_000, stopMs: 5_000 },
      stepsFromS: 100,
      quietS: 400,
    },
    wishes: [{ id: 0, atS: 100, forS: 1, ...wish }],
    faults: [],
  };
  for (const [index, [obstacle, part, event]] of obstacles.entries())
    test(`${obstacle} does not hold ${change} half done`, sampleEvery(4, index), async () => {
      const atStep = (await runHistory(script)).boundaries.findIndex(({ name }) => name === firstHalf) + 1;
      expect(atStep).toBeGreaterThan(0);
      const disturbed = {
        ...script,
        [part]: [...script[part], { id: 1, atStep, atS: 0, forS: 400, ...event }],
      };
      expect((await runHistory(disturbed)).problems).toEqual([]);
    });
}

const replacement = {
  ...{
    seed: 3,
    spec: { members: 3 },
    tasks: { startMs: 25_000, stopMs: 5_000 },
    stepsFromS: 100,
    quietS: 800,
  },
  wishes: [{ id: 0, atS: 100, forS: 1, kind: 'replace', victim: 0 }],
  faults: [],
};

/** The timeline of a pause that begins, together with the faults, once the step has been taken. */
async function duringPauseAfter(step, script, faults = []) {
  const atStep = (await runHistory(script)).boundaries.findIndex(({ name }) => name === step) + 1;
  expect(atStep).toBeGreaterThan(0);
  const result = await runHistory({
    ...script,
    wishes: [...script.wishes, { id: 8, kind: 'pause', atStep, atS: 0, forS: 600 }],
    faults: [...script.faults, ...faults.map((fault) => ({ id: 9, atStep, atS: 0, forS: 1, ...fault }))],
  });
  expect(result.problems).toEqual([]);
  return /Automation paused(.*)Automation resumed/s.exec((await timelineOf(result)).join('\n'))[1];
}

test.each([
  ["a client has changed a member's peer URL", { kind: 'member-command', command: 'update', victim: 1 }],
  ['a voter has failed', { kind: 'task-dies', victim: 1 }],
])('a surplus voter is removed during a pause although %s', async (_what, fault) => {
  const timeline = await duringPauseAfter('promote', replacement, [fault]);
  expect(timeline.match(/ is leaving: /g)).toHaveLength(1);
  expect(timeline).not.toContain('Members requested');
});

test('a pause before the promotion puts the old voter back into DNS, and promotes nothing', async () => {
  const timeline = await duringPauseAfter('deregister-names', replacement);
  expect(timeline).toContain('Added DNS records: m00000004.');
  expect(timeline).not.toContain('promoted');
});

test('a failed voter that was removed before a pause is replaced during it', async () => {
  const repair = {
    ...replacement,
    wishes: [],
    faults: [{ id: 0, kind: 'task-dies', victim: 0, atS: 100, forS: 1 }],
  };
  expect(await duringPauseAfter('remove-member', repair)).toMatch(/promoted to voter.*Added DNS records/s);
});

test.each([
  ['returns to service during a pause once it is fast again', 60, true],
  ['is not replaced during a pause', 900, false],
])('a slow member %s', async (_what, forS, returns) => {
  const slow = { id: 0, kind: 'slow-disk', victim: 'follower', atS: 100, forS };
  const timeline = await duringPauseAfter('set-service', {
    ...replacement,
    quietS: 1_100,
    wishes: [],
    faults: [slow],
  });
  expect(/accept clients again.*Added DNS records/s.test(timeline)).toBe(returns);
  expect(timeline).not.toContain('Members requested');
});
