import { expect, test } from 'vitest';
import { planRestore } from '../../../../lambdas/features/4-lifecycle/restore/plan/plan.ts';
import { record, started } from '../restore/world.ts';

test('a restored cluster gets DNS records for all its members, even for one that seems unhealthy at that moment', async () => {
  const world = await started();
  const tenant = await record(world);
  const members = Object.keys(tenant.members).sort();
  const restored = {
    ...tenant,
    status: {
      phase: 'recovering' as const,
      conditions: tenant.status.conditions,
      since: tenant.createdAt,
      reason: 'a test',
    },
    operation: { operationId: 'op', kind: 'wake' as const },
  };
  const [named, ...nameless] = members;
  const seen = { tasks: {}, nannies: {}, names: [named!] };
  const place = { zones: [], taskDefinitions: world.cell.taskDefinitions };
  const decided = planRestore(restored, seen, world.clock.now(), place);
  expect(decided).toEqual({
    kind: 'step',
    step: { kind: 'register-names', members: nameless, isNoted: false },
  });
  expect(planRestore(restored, { ...seen, names: members }, world.clock.now(), place)).toMatchObject({
    step: { kind: 'publish' },
  });
});
