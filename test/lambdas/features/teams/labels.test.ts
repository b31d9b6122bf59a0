import { expect, test } from 'vitest';
import { labelsOf } from '../../../../contracts/api/team-labels.ts';
import { outcomeOf, teamWorld } from './world.ts';

type World = ReturnType<typeof teamWorld>;

async function labels(world: World, name: string) {
  const { team, spec } = (await world.send('GET', `/v1/tenants/${name}`)).body;
  return labelsOf(team, spec.labels);
}

test.each([{}, { labels: { tier: 'gold' } }, { labels: { team: 'payments' } }])(
  "the declaration %j gets the team's labels, reads back unchanged, and can be repeated",
  async (spec) => {
    const world = teamWorld();
    const { tenant } = (await world.put('pay-a', spec)).body;
    expect(tenant.team).toEqual({ name: 'payments', labels: { team: 'payments' } });
    expect(tenant.spec.labels).toEqual(spec.labels);
    expect(outcomeOf(await world.put('pay-a', spec))).toBe(200);
  },
);

test("no request changes or removes a team's label", async () => {
  const world = teamWorld();
  await world.serving('pay-a', { labels: { tier: 'gold' } });
  const change = (labelChanges: object) => world.send('PATCH', '/v1/tenants/pay-a', { labelChanges });
  const answers = [
    await world.put('pay-b', { labels: { team: 'shop' } }),
    await world.put('pay-a', { labels: { team: 'shop' } }),
    await world.patch('pay-a', { labels: { Team: 'shop' } }),
    await change({ team: 'shop' }),
    await change({ team: null }),
  ];
  expect(answers.map(outcomeOf)).toEqual(answers.map(() => 'label-fixed'));
  expect(answers[0]!.body.detail).toContain('has the label team=payments');
  expect(outcomeOf(await world.patch('pay-a', { labels: null }))).toBe(202);
  expect(await labels(world, 'pay-a')).toEqual({ team: 'payments' });
});

test("a label that is older than the team's is overridden, and blocks no request", async () => {
  const world = teamWorld();
  const spec = { labels: { owner: 'shop' } };
  await world.serving('pay-a', spec);
  world.team.labels = { owner: 'payments' };
  expect(await labels(world, 'pay-a')).toEqual({ owner: 'payments' });
  const answers = [
    await world.put('pay-a', { ...spec, deletionProtection: true }),
    await world.send('PATCH', '/v1/tenants/pay-a', { labelChanges: { owner: null } }),
  ];
  expect(answers.map(outcomeOf)).toEqual([202, 202]);
  expect(await labels(world, 'pay-a')).toEqual({ owner: 'payments' });
});

test('a clone has the labels of its own team, not those of its source', async () => {
  const world = teamWorld();
  await world.serving('other', { labels: { team: 'shop', tier: 'gold' } });
  await world.serving('pay-a');
  await world.send('POST', '/v1/moves/other/clone', { to: 'newest', into: 'pay-copy' });
  await world.send('POST', '/v1/moves/pay-a/clone', { to: 'newest', into: 'copy' });
  expect(await labels(world, 'pay-copy')).toEqual({ team: 'payments', tier: 'gold' });
  expect(await labels(world, 'copy')).toEqual({});
});
