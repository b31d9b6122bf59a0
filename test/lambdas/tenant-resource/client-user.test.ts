import { compare } from 'bcryptjs';
import { beforeEach, expect, test } from 'vitest';
import { createResourceWorld, type ResourceWorld, secretArn } from './world.ts';

let world: ResourceWorld;
const record = async () => (await world.store.get('acme'))!;

beforeEach(() => {
  world = createResourceWorld();
  world.whileWaiting(() => world.settle('acme').then(world.sweepUsers));
});

const stored = () => JSON.parse(world.secrets.get(secretArn)!);
const users = async () => (await record()).spec.users;
const template = (Spec: object = {}, User?: string) => ({ User, Spec });
const success = { Status: 'SUCCESS' };
const all = { write: [''] };
const billing = { billing: { write: ['/billing/'] } };

test('a new client is the ordinary user "client"', async () => {
  expect(await world.create(template())).toMatchObject(success);
  expect([stored().user, await users()]).toEqual(['client', { client: all }]);
});

test('an upgrade of the package keeps a client that was root by default, and changes made by other means', async () => {
  const Spec = { recovery: 'auto' };
  await world.create(template(Spec, 'root'));
  const before = stored();
  await world.send('PATCH', '/v1/tenants/acme', { spec: { recovery: 'approve' } });
  expect(await world.update(template(Spec), template(Spec, 'root'))).toMatchObject(success);
  expect([stored(), (await record()).spec.recovery]).toEqual([before, 'approve']);
});

test('stated users keep the client, and a deploy waits until etcd has them', async () => {
  await world.create(template());
  expect(await world.update(template({ users: billing }), template())).toMatchObject(success);
  expect(await users()).toEqual({ ...billing, client: all });
  expect((await record()).users?.waiting).toBeUndefined();
});

test('the previous user outlasts the deploy that changes the client', async () => {
  await world.create(template());
  await world.update(template({ users: billing }, 'billing'), template());
  expect([stored().user, await users()]).toEqual(['billing', { ...billing, client: all }]);
});

test('dropping users and auth from the template removes the stated users, and nothing else', async () => {
  const stated = template({ auth: 'on', users: billing });
  await world.create(template());
  await world.update(stated, template());
  const answer = await world.update(template(), stated);
  expect(answer).toMatchObject({ ...success, Reason: expect.stringContaining('removes-access') });
  expect([(await record()).spec.auth, await users()]).toEqual(['on', { client: all }]);
});

test('a change of another field, or an upgrade of the package, keeps the stated users', async () => {
  const Spec = { users: billing };
  await world.create(template(Spec, 'root'));
  await world.update(template(Spec), template(Spec, 'root'));
  expect(await users()).toEqual(billing);
  expect(await world.update(template({ ...Spec, members: '5' }), template(Spec))).toMatchObject(success);
  expect(await users()).toEqual(billing);
});

test('a template that restricts a user has to state the permissions of its own client', async () => {
  expect(await world.create(template({ users: billing }))).toMatchObject({
    Status: 'FAILED',
    Reason: expect.stringMatching(/has no user "client".*list it in the spec's "users"/),
  });
  expect(await users()).toEqual(billing);
});

test('turning authentication on gives the client a user, unless the template restricts others', async () => {
  const off = template({ auth: 'off' });
  await world.create(off);
  const refused = await world.update(template({ auth: 'on', users: billing }), off);
  expect(refused).toMatchObject({
    Status: 'FAILED',
    Reason: expect.stringContaining('"users" lacks client'),
  });
  const answer = await world.update(template({ auth: 'on' }), off);
  expect([answer, await users()]).toMatchObject([success, { client: all }]);
});

test('neither a renewal nor a deploy brings a removed user back', async () => {
  await world.create(template());
  const before = stored();
  await world.send('PATCH', '/v1/tenants/acme/users', { users: { client: null } });
  world.advance(61 * 86_400_000);
  await world.invoke({ Renew: { TenantId: 'acme', SecretArn: secretArn, CredentialsDays: '90' } });
  expect(stored().certificate).not.toBe(before.certificate);
  await world.update(template({ users: billing }), template());
  expect(await users()).toEqual(billing);
});

test.each([
  ['its certificate creates', {}],
  ['the template states', { users: { client: { write: ['/service/'] } } }],
])('a client without a common name can log in as the user that %s', async (_, Spec) => {
  expect(await world.create({ ...template(Spec), CommonName: 'false' })).toMatchObject(success);
  const { password } = stored();
  expect(await compare(password, (await record()).users!.passwords!.client!)).toBe(true);
  expect(world.calls.join()).not.toContain(password);
});
