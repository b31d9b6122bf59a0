import { hashSync } from 'bcryptjs';
import { describe, expect, test } from 'vitest';
import { orderFor } from '../../../../lambdas/features/1-cluster/users/order.ts';
import { applyUsers } from '../../../../node-image/src/admin/users.ts';
import { request } from '../../../fakes/certificate-requests.ts';
import { FakeAuthStore } from '../../../fakes/fake-auth-store.ts';
import { passwordHash, path, tenantWith } from './support.ts';

describe('a certificate', () => {
  test('creates its user with all keys, or with the permissions of the request', async () => {
    const { etcd, issue } = await tenantWith();
    await issue('app');
    await issue('reader', { permissions: { read: ['/app/'] } });
    await issue('prometheus', { permissions: {} });
    expect(etcd.isEnabled).toBe(true);
    expect(['app', 'reader', 'prometheus'].map((name) => etcd.permissionsOf(name))).toEqual([
      ['write *'],
      ['read /app/'],
      [],
    ]);
  });

  test('never changes the permissions of an existing user', async () => {
    const { etcd, issue } = await tenantWith({ users: { app: { write: ['/app/'] } } });
    expect((await issue('app')).status).toBe(200);
    expect((await issue('app', { permissions: { write: [''] } })).body.detail).toContain(
      'has other permissions',
    );
    expect(etcd.permissionsOf('app')).toEqual(['write /app/']);
  });

  test('creates no user for a renewer, with "never", or if the request is refused', async () => {
    const { world, spec, issue } = await tenantWith();
    const csr = await request({ name: 'ECDSA', namedCurve: 'P-256' });
    const renewed = await world.send('POST', `${path}/credentials/users/app/certificate`, { csr });
    const answers = [
      renewed,
      await issue('app', { createUser: 'never' }),
      await issue('app', { csr: 'none' }),
    ];
    expect(answers.map(({ status }) => status)).toEqual([200, 200, 400]);
    expect((await spec()).users).toEqual({});
  });

  test.each(['its own route', 'the spec'])(
    'does not bring back a user that was removed through %s',
    async (how) => {
      const { etcd, issue, setUsers, setSpec } = await tenantWith();
      await (how === 'the spec' ? setSpec({ users: { app: { write: [''] } } }) : issue('app'));
      await (how === 'the spec' ? setSpec({ users: {} }) : setUsers({ app: null }));
      expect((await issue('app')).status).toBe(200);
      expect((await issue('app', { createUser: 'required' })).body.detail).toContain('was removed');
      expect(etcd.users.has('app')).toBe(false);
      await setUsers({ app: { read: [''] } });
      expect(etcd.permissionsOf('app')).toEqual(['read *']);
    },
  );

  test('leaves a user alone that was made by hand, also after that user is deleted', async () => {
    const { etcd, issue, spec } = await tenantWith();
    await etcd.call('userAdd', { name: 'guest' });
    expect((await issue('guest', { permissions: { read: ['/a'] } })).body.detail).toContain(
      'made in etcd itself',
    );
    expect([etcd.permissionsOf('guest'), (await spec()).users]).toEqual([[], {}]);
    await etcd.call('userDelete', { name: 'guest' });
    expect((await issue('guest')).status).toBe(200);
    expect(etcd.users.has('guest')).toBe(false);
  });

  test('is refused with a restriction that would not hold', async () => {
    const { issue } = await tenantWith({ auth: 'off' });
    expect((await issue('app', { permissions: { read: [''] } })).body.detail).toContain(
      'Authentication is off',
    );
    expect((await issue('root', { permissions: {} })).body.detail).toContain(
      'root always has all permissions',
    );
  });

  test('gives its user a first password, whose hash no viewer can read, and never replaces it', async () => {
    const { world, etcd, issue } = await tenantWith({ users: { patroni: { write: ['/service/'] } } });
    await issue('patroni', { commonName: false, passwordHash });
    expect(etcd.users.get('patroni').hashedPassword).toBe(btoa(passwordHash));
    const other = await issue('patroni', { commonName: false, passwordHash: hashSync('other', 4) });
    expect(other.body.detail).toContain('has another password');
    for (const route of ['', '/users', '/timeline', '/operations', '/credentials'])
      expect((await world.send('GET', `${path}${route}`)).text).not.toContain(passwordHash.slice(29));
  });
});

describe('a change of the users', () => {
  test('succeeds only when etcd has it, and a repeated request waits for the same operation', async () => {
    const { world, etcd } = await tenantWith();
    const send = async () =>
      (await world.send('PUT', path, { spec: { users: { app: { read: ['/a'] } } } })).body;
    const { operation } = await send();
    expect([operation.state, (await send()).operation.operationId]).toEqual([
      'running',
      operation.operationId,
    ]);
    await world.sweepUsers();
    expect((await world.send('GET', `${path}/operations/${operation.operationId}`)).body.state).toBe(
      'succeeded',
    );
    expect(etcd.permissionsOf('app')).toEqual(['read /a']);
  });

  test('writes only differences, and keeps the users of others', async () => {
    const { etcd, setUsers } = await tenantWith({
      users: { app: { write: ['/a', '/b'] }, other: { read: [''] } },
    });
    await etcd.call('userAdd', { name: 'kamaji' });
    const before = etcd.revision;
    await setUsers({ app: { write: ['/a'], read: ['/b'] } });
    expect([etcd.revision - before, etcd.permissionsOf('app')]).toEqual([1, ['write /a', 'read /b']]);
    expect(etcd.users.has('kamaji')).toBe(true);
  });

  test('changes nothing if two sweeps send it, so that a login in between stays valid', async () => {
    const { world, etcd } = await tenantWith();
    await world.send('PATCH', `${path}/users`, { users: { app: { write: ['/a'], passwordHash } } });
    const order = orderFor(await world.store.get('acme'));
    const first = await applyUsers(etcd, order);
    expect(await applyUsers(etcd, order)).toEqual(first);
  });

  test('takes over a user that it names, without its former roles', async () => {
    const { etcd, setUsers } = await tenantWith();
    await etcd.call('userAdd', { name: 'app' });
    await etcd.call('userGrantRole', { user: 'app', role: 'root' });
    await setUsers({ app: { read: ['/a'] } });
    expect([...etcd.users.get('app').roles]).toEqual(['etcd-nanny:app']);
  });

  test('is refused to an operator, for root, and above the limit', async () => {
    const { world, setUsers } = await tenantWith();
    for (const spec of [{ auth: 'off' }, { users: { app: {} } }])
      expect((await world.send('PATCH', `${path}/settings`, { spec })).status).toBe(403);
    expect((await setUsers({ root: {} })).status).toBe(400);
    const many = Object.fromEntries(Array.from({ length: 251 }, (_, number) => [`u${number}`, {}]));
    expect((await setUsers(many)).body.detail).toContain('at most 250');
  });

  test('reaches the same state if the nanny is interrupted at any call', async () => {
    const { world, setUsers } = await tenantWith({ users: { old: {}, app: { read: ['/a'] } } });
    const before = orderFor(await world.store.get('acme'));
    await world.send('PATCH', `${path}/users`, {
      users: { old: null, app: { write: ['/b'], passwordHash }, new: {} },
    });
    const order = orderFor(await world.store.get('acme'));
    const resultAfter = async (calls: number) => {
      const etcd = new FakeAuthStore();
      const users = before.users.map((user) => ({ ...user, writes: ['permissions'] }));
      await applyUsers(etcd, { mode: 'change', users, auth: 'on' });
      let left = calls;
      const call = (...args) => (left-- > 0 ? etcd.call(...args) : Promise.reject(new Error('interrupted')));
      await applyUsers({ call, stored: () => etcd.stored() }, order).catch(() => {});
      await applyUsers(etcd, order);
      return ['app', 'new'].map((name) => [
        etcd.permissionsOf(name),
        etcd.users.has('old'),
        etcd.users.get('app'),
      ]);
    };
    const whole = await resultAfter(Number.POSITIVE_INFINITY);
    for (let calls = 0; calls < 25; calls++)
      expect(await resultAfter(calls), `${calls} calls`).toEqual(whole);
    expect((await setUsers({ old: null })).status).toBe(202);
  });
});

describe('turning authentication on', () => {
  test('gives each holder of a valid certificate a user, and Prometheus no keys', async () => {
    const { world, etcd, issue, setSpec } = await tenantWith({ auth: 'off' });
    for (const user of ['root', 'app', 'revoked']) await issue(user);
    await issue('prometheus', { permissions: {} });
    await world.send('POST', `${path}/credentials/withdraw`, { user: 'revoked' });
    const { operation } = (await setSpec({ auth: 'on' })).body;
    expect(operation.message).toMatch(
      /^auth off → on; users are created for the certificates of app, prometheus; root, /,
    );
    expect([etcd.isEnabled, etcd.permissionsOf('app'), etcd.permissionsOf('prometheus')]).toEqual([
      true,
      ['write *'],
      [],
    ]);
  });

  test('is refused while it would lock a known client out', async () => {
    const { etcd, issue, setSpec, setUsers } = await tenantWith({ auth: 'off' });
    await issue('patroni', { commonName: false });
    await issue('app');
    await setUsers({ patroni: { write: [''] } });
    expect((await setSpec({ auth: 'on' })).body.detail).toContain('patroni have no common name');
    await setUsers({ patroni: { write: [''], passwordHash } });
    expect((await setSpec({ auth: 'on', users: { patroni: {} } })).body.detail).toContain(
      '"users" lacks app',
    );
    expect(etcd.isEnabled).toBe(false);
    await setSpec({ auth: 'on' });
    expect(etcd.isEnabled).toBe(true);
  });

  test('can be taken back', async () => {
    const { etcd, setSpec } = await tenantWith();
    await setSpec({ auth: 'off' });
    expect(etcd.isEnabled).toBe(false);
  });
});
