import { afterEach, beforeEach, expect, test } from 'vitest';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

const get = async () => (await world.run(['get', 'acme'])).out;
const seen = (health: object) => world.api.write('acme', (tenant) => ({ ...tenant, health }));
const refused = (client: object) =>
  seen({ refusedClients: [{ at: world.api.deps.clock.now().toISOString(), ...client }] });

function logDenied(request: string, task = 'maaaaaaaa'): void {
  const line = { source: 'etcd', msg: 'failed to apply request', request, error: 'auth: permission denied' };
  world.api.memberLogs.append(`ebs/member/${task}`, world.api.deps.clock.now(), JSON.stringify(line));
}

const header = 'header:<ID:7 username:"alice" auth_revision:5 >';

test('get shows a refused certificate for an hour, without reading the logs', async () => {
  await refused({ reason: 'revoked', address: '10.0.3.17', serialNumber: '5f1c9a' });
  const methods: string[] = [];
  world.hooks.before = (method) => void methods.push(method);
  world.api.advance(9 * 60_000);
  expect(await get()).toContain('Refused     9 min ago: 10.0.3.17: its certificate 5f1c9a is revoked.');
  expect([...new Set(methods)]).toEqual(['GET']);
  world.api.advance(51 * 60_000);
  expect(await get()).not.toContain('Refused');
});

test.each([
  [`${header} put:<key:"/a" value_size:1 >`, '"/a"'],
  [`${header} delete_range:<key:"/a/" range_end:"/a0" > `, '"/a/" up to "/a0"'],
  ['header:{ID:7  username:"alice"  auth_revision:5}  delete_range:{key:"/a"}', '"/a"'],
  [
    `${header} txn:<compare:<target:MOD key:"/b" > success:<> failure:<>>`,
    'a transaction that begins with "/b"',
  ],
  [String.raw`${header} put:<key:"\033[2J\342\200\256" >`, String.raw`"\u001b[2J\u202e"`],
])('get shows the keys of the denied write %s', async (request, keys) => {
  await refused({ reason: 'write-denied', user: 'alice' });
  logDenied(request);
  logDenied('header:<ID:8 username:"bob" auth_revision:5 > put:<key:"/of-bob" >');
  logDenied(`${header} put:<key:"/of-another-tenant" >`, 'mzzzzzzzz');
  expect(await get()).toContain(`User "alice": permission denied for a write. Denied: ${keys}.\n`);
});

test('a caller who may not read keys sees the user, and neither the document nor the table has the key', async () => {
  await refused({ reason: 'write-denied', user: 'alice' });
  logDenied(`${header} put:<key:"/secret-name" >`);
  world.hooks.before = (method) =>
    method === 'POST' ? Response.json({ code: 'not-allowed', detail: 'No.' }, { status: 403 }) : undefined;
  const { code, out, err } = await world.run(['get', 'acme']);
  expect([code, err]).toEqual([0, '']);
  expect(out).toContain('User "alice": permission denied for a write.\n');
  expect((await world.api.send('GET', '/v1/tenants/acme')).text).not.toContain('secret-name');
  const path = '/v1/tenants/acme/credentials/data/refused-clients';
  const answer = await world.api.send('POST', path, undefined, { headers: { 'idempotency-key': 'once' } });
  expect(answer.text).toContain('secret-name');
  expect(await world.api.store.getIdempotent('acme', 'once')).toMatchObject({ body: '' });
});

test("the API escapes a client's name, which cannot pose as the rest of the message", async () => {
  await refused({ reason: 'wrong-password', user: 'a": fine\n\u001b[1A\u202e' });
  const { body } = await world.api.send('GET', '/v1/tenants/acme');
  expect(body.refusedClients[0].message).toBe(
    String.raw`User "a\": fine\n\u001b[1A\u202e": wrong password, or no such user.`,
  );
});

test('get names a lease with too many keys and the remedy, which is urgent once the tenant is stalled', async () => {
  await seen({ largeLease: { id: '694d7a1b2c3d4e5f', keys: 20_000 } });
  expect(await get()).toMatch(
    /more leases \(optional\)\n +A lease has at least 20,000 keys.*several leases.*lease timetolive --keys 694d7a1b2c3d4e5f/s,
  );
  await world.api.write('acme', (tenant) => {
    const stalled = {
      type: 'Ready',
      status: 'False',
      reason: 'Stalled',
      message: '',
      since: tenant.createdAt,
    } as const;
    return { ...tenant, status: { ...tenant.status, conditions: [stalled] } };
  });
  const steps = async () => (await world.run(['get', 'acme', '--json'])).json.nextSteps;
  expect(await steps()).toMatchObject([{ code: 'large-lease', urgency: 'now' }]);
  await seen({});
  expect(await steps()).toMatchObject([{ title: 'Reduce the writes', urgency: 'now' }]);
});
