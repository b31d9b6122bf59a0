import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { tombstoneOf } from '../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import { createTeamWorld, type TeamWorld } from './support/team-world.ts';

let world: TeamWorld;
beforeAll(async () => {
  world = await createTeamWorld();
  const { store, deps } = world.api;
  const tenant = (await store.get('pay-db'))!;
  await store.putTombstone(tombstoneOf(tenant, deps.clock.now()));
  await store.remove('pay-db', tenant.recordVersion);
});
afterEach(() => world.actAs());
afterAll(() => world.close());

const restore = 'restore pay-db --to newest --into pay-db --dry-run --json';

test("a team's owner restores its deleted tenant by name", async () => {
  await world.actAs('payments');
  const env = { ...world.worldWith({}).env, NANNY_TEAM: 'payments' };
  expect((await world.run(restore.split(' '), { env })).json).toMatchObject({ estimate: { from: 'pay-db' } });
});

test.each([restore, 'backup download pay-db --out a.db --json'])(
  'without the permission for deleted tenants, nanny %s names it',
  async (line) => {
    const decide = world.hooks.before!;
    world.hooks.before = (_method, url) =>
      url.startsWith('/v1/lives/') ? Response.json({ message: 'Forbidden' }, { status: 403 }) : undefined;
    const { json } = await world.run(line.split(' '));
    world.hooks.before = decide;
    expect(json.error.message).toMatch(/separate permission.*\/v1\/lives\/pay-db\/last\//);
  },
);
