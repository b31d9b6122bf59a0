import { afterEach, beforeEach, expect, test } from 'vitest';
import { previousRelease } from '../../contracts/release.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

const stating = (release?: string) => ({ headers: release ? { 'x-nanny-release': release } : {} });

test.each([
  [['get', 'acme'], 200, false],
  [['get', 'acme'], 404, false],
  [['pause', 'acme'], 200, true],
  [['pause', 'acme'], 409, false],
])('%j names a deployment that is too old once, after the status %i', async (args, status, isAccepted) => {
  const method = args[0] === 'get' ? 'GET' : 'POST';
  world.hooks.before = (sent) =>
    sent === method ? Response.json({}, { status, ...stating('0.1') }) : undefined;
  const { code, err } = await world.run(args);
  const text = err.replace(/\s+/g, ' ');
  expect([code, text.match(/runs release 0\.1,/g)?.length]).toEqual([1, 1]);
  expect(text.includes('has accepted the request')).toBe(isAccepted);
});

test.each([undefined, previousRelease, '0.100', 'unknown'])(
  'an API that states the release %s is used',
  async (release) => {
    const { body } = await world.api.send('GET', '/v1/tenants/acme');
    world.hooks.before = (_method, url) =>
      url === '/v1/tenants/acme' ? Response.json(body, stating(release)) : undefined;
    expect(await world.run(['get', 'acme'])).toMatchObject({ code: 0 });
  },
);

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
