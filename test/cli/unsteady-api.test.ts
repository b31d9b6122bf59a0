import { afterEach, beforeEach, expect, test } from 'vitest';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

test('a deployment that is too old is named once, instead of a failure on a missing field', async () => {
  const { deprecation, losses, ...old } = (await world.api.send('GET', '/v1/tenants/acme')).body;
  for (const [args, body] of [
    [['get', 'acme'], old],
    [['list'], { items: [old, old] }],
  ]) {
    world.hooks.before = () => Response.json(body);
    const { code, err } = await world.run(args);
    expect([code, err.match(/runs release 0\.5 or\s+earlier/g)?.length]).toEqual([1, 1]);
  }
});

test.each([429, 503])('--wait outlasts answers with the status %i', async (status) => {
  let refused = 0;
  world.hooks.before = (method, url) => {
    if (method !== 'GET' || !url.includes('/operations/')) return undefined;
    if (refused++ < 6) return Response.json({ message: 'Try again' }, { status });
    return refused === 7 ? world.api.finishCreation('birch').then(() => undefined) : undefined;
  };
  expect(await world.run(['create', 'birch', '--wait'])).toMatchObject({ code: 0 });
  expect(refused).toBeGreaterThan(6);
});
