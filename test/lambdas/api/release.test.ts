import { expect, test } from 'vitest';
import { release } from '../../../contracts/release.ts';
import { createWorld, signed } from './world.ts';

test.each([
  ['GET', '/v1/tenants', 200],
  ['PUT', '/v1/tenants/acme', 202],
  ['GET', '/v1/openapi.json', 200],
  ['GET', '/v1/tenants/acme', 404],
  ['GET', '/v2/unknown', 404],
  ['HEAD', '/v1/versions', 405],
])('the response to %s %s states the release', async (method, path, expected) => {
  const { status, headers } = await createWorld().app.request(path, { method }, signed());
  expect([status, headers.get('x-nanny-release')]).toEqual([expected, release]);
});

test('the list of versions states the release', async () => {
  expect((await createWorld().send('GET', '/v1/versions')).body.release).toBe(release);
});
