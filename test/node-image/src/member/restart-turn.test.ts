import { setImmediate as tick } from 'node:timers/promises';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { RestartTurn } from '../../../../node-image/src/member/restart-turn.ts';

const never = () => false;

/** @param delay called wherever a nanny waits */
function cluster(size, delay = () => tick()) {
  const members = Array.from({ length: size }, (_, n) => ({ etcdId: `${n}`, peerUrls: [`${n}`] }));
  const [down, silent, stopping] = [new Set(), new Set(), new AbortController()];
  const seen = { restarted: [], mostDown: 0, refusals: 0 };
  const sleep = async () => {
    seen.refusals += 1;
    await delay();
  };
  const turns = members.map(
    (self, n) =>
      new RestartTurn({
        status: async () => ({ self, view: { members } }),
        isServing: () => !down.has(n),
        ask: async (peerUrl) => {
          await delay();
          if (silent.has(Number(peerUrl))) throw new Error('no answer');
          const { answer } = turns[peerUrl];
          await delay();
          return answer;
        },
        timing: { sleep, random: Math.random },
      }),
  );
  const restart = (n, cannotWait = never) =>
    turns[n].take(
      async () => {
        await delay();
        seen.mostDown = Math.max(seen.mostDown, down.add(n).size);
        seen.restarted.push(n);
        // etcd becomes ready only some time after it has been started.
        void delay().then(() => down.delete(n));
      },
      cannotWait,
      stopping.signal,
    );
  return { members, down, silent, seen, restart, stopping };
}

test('however their messages are delayed, all members restart, and never two at once', async () => {
  const delays = fc.infiniteStream(fc.noBias(fc.nat(3)));
  await fc.assert(
    fc.asyncProperty(fc.constantFrom(1, 3), delays, async (size, ticks) => {
      const { members, seen, restart } = cluster(size, async () => {
        for (let left = 3 ** ticks.next().value; left > 0; left--) await tick();
      });
      await Promise.all(members.map((_, n) => restart(n)));
      expect([seen.restarted.length, seen.mostDown]).toEqual([size, 1]);
    }),
    { seed: 1, numRuns: 60 },
  );
});

test.each(['down', 'silent'])(
  'while another voter is %s, a member restarts only if it cannot wait',
  async (how) => {
    const world = cluster(3);
    world[how].add(2);
    let isUrgent = false;
    const restarting = world.restart(0, () => isUrgent);
    await expect.poll(() => world.seen.refusals).toBeGreaterThan(10);
    expect(world.seen.restarted).toEqual([]);
    isUrgent = true;
    await restarting;
    expect(world.seen.restarted).toEqual([0]);
  },
);

test('a learner neither waits nor is waited for', async () => {
  const { members, down, seen, restart } = cluster(4);
  members[3].isLearner = true;
  down.add(3);
  await restart(0);
  down.add(1);
  await restart(3);
  expect(seen.restarted).toEqual([0, 3]);
});
