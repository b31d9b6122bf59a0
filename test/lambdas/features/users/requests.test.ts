import { hashSync } from 'bcryptjs';
import { describe, expect, test } from 'vitest';
import { createWorld } from '../../api/world.ts';

const path = '/v1/tenants/acme';
const passwordHash = hashSync('secret', 4);
const [all, app, billing] = [{ write: [''] }, { write: ['/app/'] }, { write: ['/billing/'] }];

async function tenantWith(spec = {}) {
  const world = createWorld();
  await world.send('PUT', path, { spec });
  await world.finishCreation('acme');
  const send = async (method: string, route: string, body: object) => {
    const answer = await world.send(method, `${path}${route}`, body);
    await world.sweepUsers();
    return answer;
  };
  return {
    world,
    send,
    etcd: world.etcdOf('acme'),
    issue: (user: string, more = {}) => send('POST', '/credentials', { user, ...more }),
    setUsers: (users: object) => send('PATCH', '/users', { users }),
    plan: async (wish: object) => (await world.send('POST', `${path}/plan`, wish)).body,
    users: async () => (await world.send('GET', path)).body.spec.users,
  };
}

describe('a declaration', () => {
  test.each([
    ['PUT', { users: {} }],
    ['PATCH', { users: {} }],
  ])('by %s of %j removes only the declared users', async (method, spec) => {
    const { etcd, send, issue, setUsers, users } = await tenantWith({ users: { contractor: all } });
    await issue('client');
    await setUsers({ app });
    expect((await send(method, '?ifPlan=harmless', { spec })).body.code).toBe('needs-confirmation');
    expect((await send(method, '', { spec })).body.effects).toContainEqual(
      expect.objectContaining({ code: 'removes-access', message: expect.stringMatching(/: contractor\.$/) }),
    );
    expect([await users(), etcd.users.has('contractor')]).toEqual([{ client: all, app }, false]);
  });

  test.each([
    ['PATCH', () => ''],
    ['PUT', () => ''],
    ['PUT', (id: string) => `?ifId=${id}`],
  ])('is not changed by a %s of other fields (%#)', async (method, query) => {
    const { world, send, users } = await tenantWith({ users: { app } });
    const { id } = await world.store.get('acme');
    expect((await send(method, query(id), { spec: { recovery: 'approve' } })).status).toBe(202);
    expect(await users()).toEqual({ app });
  });

  test('adopts the existing users that it lists, in one change without effects', async () => {
    const { etcd, send, plan, setUsers, users } = await tenantWith();
    await setUsers({ app, billing });
    const spec = { users: { app } };
    const { changes, effects, requests } = await plan({ action: 'declare', spec });
    expect([changes, effects]).toMatchObject([[{ field: 'users', adopted: ['app'] }], []]);
    const before = etcd.revision;
    const { body } = await send('PUT', `?ifPlan=${requests[0].ifPlan}`, { spec });
    expect([body.tenant.declaredUsers, etcd.revision]).toEqual([['app'], before]);
    expect((await plan({ action: 'declare', spec })).action).toBe('none');
    const [request] = (await plan({ action: 'declare', spec: {} })).requests;
    await send('PUT', '', { spec: request.spec });
    expect(await users()).toEqual({ billing });
  });

  test('does not own a user that was removed and then created by another request', async () => {
    const { send, setUsers, users } = await tenantWith({ users: { app } });
    await setUsers({ app: null });
    await setUsers({ app: billing });
    await send('PUT', '', { spec: { users: {} } });
    expect(await users()).toEqual({ app: billing });
  });
});

describe('a new name', () => {
  test('needs stated permissions once any user is restricted', async () => {
    const { world, issue, setUsers, users } = await tenantWith({ users: { billing } });
    const answers = [
      await issue('biling'),
      await setUsers({ biling: { keep: true } }),
      await setUsers({ biling: { passwordHash } }),
    ];
    for (const { body } of answers) expect(body.detail).toMatch(/Its users are billing\..*--all-keys/);
    expect([await users(), await world.store.listClients('acme')]).toEqual([{ billing }, []]);
    await issue('admin', { permissions: all });
    expect(await users()).toEqual({ billing, admin: all });
  });

  test.each([
    ['prometheus', 200],
    ['locked-out', 409],
  ])('after the user %s without keys gets status %d', async (name, status) => {
    const { issue } = await tenantWith({ users: { [name]: {} } });
    expect((await issue('client')).status).toBe(status);
  });

  test('needs stated permissions if it was removed, and the advice grants no more than was asked for', async () => {
    const { issue, setUsers, users } = await tenantWith({ users: { prometheus: {} } });
    await setUsers({ prometheus: null });
    const { body } = await issue('prometheus', { createUser: 'required', permissions: {} });
    expect(body.detail).toMatch(/nanny user set acme prometheus --no-keys$/);
    expect((await setUsers({ prometheus: { keep: true } })).body.detail).toContain('was removed');
    expect(await users()).toEqual({});
  });

  test('may ask for all keys where no user is created', async () => {
    const { issue } = await tenantWith({ auth: 'off' });
    for (const user of ['app', 'root']) expect((await issue(user, { permissions: all })).status).toBe(200);
  });
});

describe('a user keeps its permissions', () => {
  test.each([{ passwordHash }, { keep: true, passwordHash }])('with a new password (%#)', async (change) => {
    const { etcd, setUsers } = await tenantWith({ users: { app } });
    await setUsers({ app: change });
    expect(etcd.permissionsOf('app')).toEqual(['write /app/']);
    expect(etcd.users.get('app').hashedPassword).toBe(btoa(passwordHash));
  });

  test.each([
    ['a new password', { passwordHash }],
    ['a further prefix', { keep: true, read: ['/a/'] }],
  ])('and the roles that it was given in etcd, with %s', async (_, change) => {
    const { world, etcd, setUsers } = await tenantWith();
    await etcd.call('userAdd', { name: 'admin', password: 'old' });
    await etcd.call('userGrantRole', { user: 'admin', role: 'root' });
    await world.syncUsersOf('acme');
    const { effects } = (await setUsers({ admin: change })).body;
    expect(effects.map(({ code }) => code)).not.toContain('removes-access');
    expect([...etcd.users.get('admin').roles]).toContain('root');
    expect(etcd.permissionsOf('admin')).not.toContain('write *');
  });

  test('if root has made it so lately that a password would have created it, and the request fails', async () => {
    const { world, etcd, setUsers } = await tenantWith();
    await etcd.call('userAdd', { name: 'guest', password: 'old' });
    const { operationId } = (await setUsers({ guest: { passwordHash } })).body.operation;
    const { state } = (await world.send('GET', `${path}/operations/${operationId}`)).body;
    expect([state, etcd.permissionsOf('guest')]).toEqual(['failed', []]);
  });

  test('when two requests add to them at once', async () => {
    const { etcd, setUsers } = await tenantWith({ users: { app } });
    await Promise.all(['/a/', '/b/'].map((prefix) => setUsers({ app: { keep: true, read: [prefix] } })));
    expect(etcd.permissionsOf('app').sort()).toEqual(['read /a/', 'read /b/', 'write /app/']);
  });
});

describe('a request for authentication', () => {
  test('reaches etcd although the spec has it, if root has just turned it off', async () => {
    const { etcd, send } = await tenantWith();
    etcd.isEnabled = false;
    await send('PATCH', '', { spec: { auth: 'on' } });
    expect(etcd.isEnabled).toBe(true);
  });

  test("names the holders of root's certificates", async () => {
    const { world, send, issue } = await tenantWith({ auth: 'off' });
    await issue('root');
    const [{ requestedBy }] = await world.store.listClients('acme');
    const { message } = (await send('PATCH', '', { spec: { auth: 'on' } })).body.operation;
    expect(message).toContain('root, which can do everything, has 1 valid certificate');
    expect(message).toContain(requestedBy);
  });

  test('is planned as a request of its own, before work on the members', async () => {
    const { plan } = await tenantWith({ auth: 'off', version: '3.5' });
    const spec = { members: 5, auth: 'on', users: { app }, version: '3.6', recovery: 'approve' };
    const { requests } = await plan({ action: 'declare', spec });
    expect(requests.map((request) => request.spec)).toEqual([
      { auth: 'on', users: { app } },
      { members: 5, recovery: 'approve' },
      { version: '3.6' },
    ]);
  });
});
