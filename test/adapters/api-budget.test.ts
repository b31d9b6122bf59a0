import { beforeEach, expect, test } from 'vitest';
import { TransientError } from '../../contracts/lib/errors.ts';
import { type Priority, withinBudget } from '../../lambdas/adapters/api-budget.ts';
import { InMemoryFleetStore } from '../fakes/in-memory-fleet-store.ts';
import { VirtualClock } from '../fakes/sim/virtual-clock.ts';

let clock: VirtualClock;
let store: InMemoryFleetStore;
let start: number;
beforeEach(() => {
  clock = new VirtualClock();
  store = new InMemoryFleetStore();
  start = clock.now().getTime();
});

/** Each call comes from a function of its own. @returns when it reached AWS, in ms, or `refused` */
const call = (priority: Priority, { action = 'ecs:DescribeTasks', percent = 80, error = undefined } = {}) =>
  withinBudget({ store, clock, priority, percent })(action, async () => {
    if (error) throw error;
    return clock.now().getTime() - start;
  }).catch((thrown) => (thrown instanceof TransientError ? 'refused' : Promise.reject(thrown)));

async function all(calls: Promise<unknown>[]) {
  const results = Promise.all(calls);
  await clock.run(start + 60_000, () => true);
  return results;
}
const many = (length: number, priority: Priority, options?) =>
  Array.from({ length }, () => call(priority, options));

test("all priorities together stay within ECS's bucket of 100 calls and 20 a second", async () => {
  const calls = [
    ...many(300, 'repair'),
    ...many(300, 'urgent', { action: 'ecs:ListTasks' }),
    ...many(300, 'routine'),
  ];
  const times = (await all(calls)).filter((at) => at !== 'refused').sort((a, b) => a - b);
  expect(times.length).toBeGreaterThan(200);
  for (const [index, at] of times.entries()) expect(index + 1).toBeLessThanOrEqual(100 + (20 * at) / 1_000);
});

test('while repairs have used up a budget, an urgent call goes ahead at once and a routine one is refused', async () => {
  const repairs = many(300, 'repair');
  const [urgent, routine] = await all([call('urgent'), call('routine'), ...repairs]);
  expect({ urgent, routine }).toEqual({ urgent: 0, routine: 'refused' });
});

test('one API does not use up the budget of another', async () => {
  const repairs = many(300, 'repair');
  const [other] = await all([call('routine', { action: 'ecs:StopTask' }), ...repairs]);
  expect(other).toBe(0);
});

test('a larger share of the limit lets more calls through', async () => {
  const granted = async (percent: number) => {
    store = new InMemoryFleetStore();
    return (await all(many(500, 'routine', { percent }))).filter((at) => at !== 'refused').length;
  };
  expect(await granted(160)).toBeGreaterThan(1.9 * (await granted(80)));
});

test('after AWS has throttled one call, other functions pause, but urgent calls do not', async () => {
  const error = Object.assign(new Error('Rate exceeded'), { name: 'ThrottlingException' });
  expect(await call('repair', { error })).toBe('refused');
  const [repair, urgent] = await all([call('repair'), call('urgent')]);
  expect(repair).toBeGreaterThanOrEqual(1_000);
  expect(urgent).toBe(0);
});

test('throttling also pauses the callers of a budget that is already short', async () => {
  const error = Object.assign(new Error('Rate exceeded'), { name: 'ThrottlingException' });
  const bookedAfter = async (first) => {
    store = new InMemoryFleetStore();
    const now = clock.now();
    await all([call('repair', first), ...many(80, 'repair')]);
    return store.bookedMs('ecs-read', now);
  };
  expect((await bookedAfter({ error })) - (await bookedAfter({}))).toBe(1_000);
});

test('a call goes ahead if the table cannot be asked', async () => {
  store.claim = () => Promise.reject(new TransientError('DynamoDB is throttled'));
  expect(await call('routine')).toBe(0);
});
