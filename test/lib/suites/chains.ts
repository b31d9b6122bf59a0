import { describe, expect, test } from 'vitest';
import type { ControllerName } from '../../../lambdas/model/controller-name.ts';
import { mostInvocationsOfChain } from '../../../local/services/lambda/lineage.ts';
import { apiOver } from '../../lambdas/api/over-world.ts';
import { started } from '../../lambdas/features/repair/world.ts';
import { lastingContext, synthesize } from '../synth.ts';

const hour = 3_600;

describe('while Lambda ends chains of messages that are too long', () => {
  test('an upgrade that waits two hours for its maintenance window runs in it, because waiting sends no chain of messages', async () => {
    // The world begins on Thursday, 1 January 2026, at midnight.
    const maintenanceWindow = { days: ['thu' as const], start: '02:00', minutes: 120 };
    const world = await started({ messages: { recursiveLoop: () => 'Terminate' } }, { maintenanceWindow });
    const api = await apiOver(world);
    const patch = await api.ended(await api.ask('PATCH', '', { spec: { version: '3.7' } }), 5 * hour);
    expect(patch).toMatchObject({ state: 'succeeded' });
    expect(patch.endedAt! > '2026-01-01T02:00' && patch.endedAt! < '2026-01-01T04:00').toBe(true);
    expect(world.chains.cut).toEqual([]);
  });

  /** Two hours without capacity for a new member. */
  async function scaleLate(recursiveLoop: (duty: ControllerName) => 'Allow' | 'Terminate') {
    const world = await started({ messages: { recursiveLoop } });
    const api = await apiOver(world);
    world.ecs.isFull = true;
    const scale = await api.ask('PATCH', '', { spec: { members: 5 } });
    await world.settle(2 * hour);
    world.ecs.isFull = false;
    expect(await api.ended(scale, hour)).toMatchObject({ state: 'succeeded' });
    return world;
  }

  test('an operation can retry for two hours in one chain, because the templates allow their functions long chains', async () => {
    const functions = (await synthesize(lastingContext)).of('AWS::Lambda::Function');
    const ofTemplate = (duty: ControllerName) =>
      functions.find(({ logicalId }) => logicalId.toLowerCase().startsWith(`cellc1${duty}function`));
    const world = await scaleLate((duty) => ofTemplate(duty)?.Properties.RecursiveLoop ?? 'Terminate');
    expect(world.chains.cut).toEqual([]);
    expect(world.chains.longest).toBeGreaterThan(mostInvocationsOfChain);
  });

  test('without that permission Lambda ends the chain, and the sweep resumes the operation', async () => {
    const world = await scaleLate(() => 'Terminate');
    expect(world.chains.cut.map(({ duty }) => duty)).toEqual(['scale']);
  });
});
