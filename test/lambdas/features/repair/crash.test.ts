import { describe, expect, test } from 'vitest';
import {
  type CrashPoint,
  deathsAt,
  isEvent,
  type PortCall,
  sampledWrites,
  writesOf,
} from '../../../fakes/sim/crash.ts';
import { isHealthy, problemsOf, type World } from '../../../fakes/sim/world.ts';
import { record, started } from './world.ts';

interface Story {
  /** How many of three members are lost. */
  readonly lost: number;
  readonly volume: 'ebs' | 'ephemeral';
  readonly lackLogs?: boolean;
  /** The incarnation at the end. */
  readonly incarnation: number;
  /** The calls at which the function crashes. @default sampledWrites */
  readonly crashes?: (calls: readonly PortCall[]) => number[];
}

const everyWrite = (calls: readonly PortCall[]): number[] =>
  writesOf(calls).flatMap((write) => (isEvent(write) ? [] : write.call));

/** Kills members, crashes the remediate function at one of its calls, and lets the world settle. */
async function run(story: Story, point: CrashPoint): Promise<{ world: World; problems: string[] }> {
  const { lost, volume, lackLogs = false, incarnation } = story;
  const world = await started({ crash: { function: 'remediate', point } }, { volume });
  world.members.lackLogs = lackLogs;
  const old = world.ecs.alive('acme');
  for (const task of old.slice(0, lost)) world.ecs.end(task, 'Host is gone');
  const well = () => isHealthy(world, 'acme');
  await world.settle(1);
  await world.until(well, 600);
  await world.settle(150);
  // The crash may have come at the very end. Then the dead function's lease has to expire first.
  await world.until(well, 120);
  // Only the disks of a replaced cluster are kept.
  const wanted = volume === 'ebs' && incarnation > 1 ? old.slice(0, lost).map((task) => task.memberName) : [];
  const kept = async () => (await world.volumes.listKept()).map(({ memberName }) => memberName).join();
  await world.until(async () => (await kept()) === wanted.join(), 400);
  const problems = await problemsOf(world, 'acme');
  const tenant = await record(world);
  if (tenant.incarnation.number !== incarnation) problems.push(`incarnation ${tenant.incarnation.number}`);
  if ((await kept()) !== wanted.join()) problems.push(`kept disks: ${await kept()}`);
  if (tenant.work !== undefined) problems.push('its worker is still there');
  if (!lackLogs && old.slice(lost).some(({ memberName }) => !(memberName in tenant.members)))
    problems.push('a surviving member was replaced');
  return { world, problems };
}

describe.each<[string, Story]>([
  ['a replacement', { lost: 1, volume: 'ebs', incarnation: 1 }],
  ['a recovery in place', { lost: 2, volume: 'ephemeral', incarnation: 2, crashes: everyWrite }],
  ['a recovery in place that compares a disk first', { lost: 2, volume: 'ebs', incarnation: 2 }],
  [
    'a recovery from the snapshot of a survivor',
    { lost: 2, volume: 'ephemeral', lackLogs: true, incarnation: 2 },
  ],
  ['a recovery from disks', { lost: 3, volume: 'ebs', incarnation: 2 }],
])('a crash of the remediate function in %s', (_name, story) => {
  test('at any of its calls does not prevent the repair, and leaves no surplus task or disk', {
    tags: 'exhaustive',
    timeout: 300_000,
  }, async () => {
    const plain = await run(story, { call: -1, when: 'before' });
    expect(plain.problems).toEqual([]);
    const { calls } = plain.world.ports;
    const writes = (story.crashes ?? sampledWrites)(calls);
    expect(writes.length).toBeGreaterThan(10);
    const failures: string[] = [];
    for (const { name, ...death } of deathsAt(calls, writes)) {
      const { problems } = await run(story, death);
      if (problems.length > 0) failures.push(`${name}: ${problems.join('; ')}`);
    }
    expect(failures).toEqual([]);
  });
});
