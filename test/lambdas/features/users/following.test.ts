import { hashSync } from 'bcryptjs';
import { describe, expect, test } from 'vitest';
import { orderForRelease08 } from '../../../../contracts/wire/users.ts';
import { withAnswer } from '../../../../lambdas/features/1-cluster/users/answer.ts';
import { orderFor } from '../../../../lambdas/features/1-cluster/users/order.ts';
import { isApplied } from '../../../../lambdas/features/1-cluster/users/state.ts';
import { orderSequence } from '../../../../node-image/src/admin/auth-store.ts';
import { applyUsers } from '../../../../node-image/src/admin/users.ts';
import { FakeAuthStore } from '../../../fakes/fake-auth-store.ts';
import { passwordHash, path, tenantWith } from './support.ts';

const replaced = hashSync('replaced', 4);
const range = (key: string, rangeEnd: string) => ({ key: Buffer.from(key), rangeEnd: Buffer.from(rangeEnd) });
const hashOf = (etcd: FakeAuthStore, name: string) => atob(etcd.users.get(name).hashedPassword);

async function addGuest(etcd: FakeAuthStore): Promise<void> {
  await etcd.call('userAdd', { name: 'guest' });
  await etcd.call('roleAdd', { name: 'guests' });
  await etcd.call('roleGrantPermission', { name: 'guests', permission: { type: 0, ...range('a', 'c') } });
  await etcd.call('userGrantRole', { user: 'guest', role: 'guests' });
}

function copyOf(etcd: FakeAuthStore): FakeAuthStore {
  const copy = Object.assign(new FakeAuthStore(), { isEnabled: etcd.isEnabled, revision: etcd.revision });
  for (const [name, user] of etcd.users) copy.users.set(name, structuredClone(user));
  for (const [name, permissions] of etcd.roles) copy.roles.set(name, [...permissions]);
  return copy;
}

/** Prepares a new cluster with this data, as before its DNS records. */
async function published(stored, etcd: FakeAuthStore) {
  let tenant = { ...stored, incarnation: { ...stored.incarnation, number: 2 } };
  for (let orders = 0; orders < 2 && !isApplied(tenant); orders++)
    tenant = withAnswer(tenant, tenant, await applyUsers(etcd, orderFor(tenant)));
  expect(isApplied(tenant)).toBe(true);
  return tenant;
}

describe('what root does in etcd', () => {
  test('a certificate that has created its user is issued, also if root has just turned authentication off', async () => {
    const { etcd, issue, listed } = await tenantWith();
    await etcd.call('authDisable');
    expect((await issue('app', { permissions: { read: ['/a'] } })).status).toBeLessThan(300);
    expect(await listed()).toMatchObject({ auth: 'off', users: [{ name: 'app', read: ['/a'] }] });
  });

  test('a deleted user leaves the spec, and a later change does not bring it back', async () => {
    const { etcd, setUsers, spec } = await tenantWith({ users: { app: { write: [''] } } });
    await etcd.call('userDelete', { name: 'app' });
    await setUsers({ other: { read: ['/a'] } });
    expect([etcd.users.has('app'), (await spec()).users]).toEqual([false, { other: { read: ['/a'] } }]);
  });

  test('a request that names the deleted user creates it, without its former password', async () => {
    const { etcd, setUsers, listed } = await tenantWith();
    await setUsers({ app: { write: ['/old/'], passwordHash } });
    await etcd.call('userDelete', { name: 'app' });
    await setUsers({ app: { write: ['/new/'] } });
    expect([etcd.permissionsOf('app'), hashOf(etcd, 'app')]).toEqual([['write /new/'], '*']);
    expect((await listed()).users).toMatchObject([{ name: 'app', passwordSalt: null }]);
  });

  test('a revoked permission or role leaves the spec, and no other change gives it back', async () => {
    const users = { app: { write: ['/a/', '/b/'] }, other: { read: [''] } };
    const { etcd, setUsers, spec } = await tenantWith({ users });
    await etcd.call('roleRevokePermission', { name: 'etcd-nanny:app', ...range('/b/', '/b0') });
    await etcd.call('userRevokeRole', { user: 'other', role: 'etcd-nanny:other' });
    await setUsers({ third: { read: ['/c/'] } });
    expect([etcd.permissionsOf('app'), etcd.permissionsOf('other')]).toEqual([['write /a/'], []]);
    expect((await spec()).users).toEqual({ app: { write: ['/a/'] }, other: {}, third: { read: ['/c/'] } });
  });

  test('an added prefix brings back neither a revoked one nor a deleted user', async () => {
    const users = { app: { write: ['/a/', '/b/'] }, gone: { write: [''] } };
    const { world, etcd, setUsers, spec } = await tenantWith({ users });
    await etcd.call('roleRevokePermission', { name: 'etcd-nanny:app', ...range('/b/', '/b0') });
    await setUsers({ app: { keep: true, read: ['/c/'] } });
    await etcd.call('userDelete', { name: 'gone' });
    const { operation } = (await setUsers({ gone: { keep: true, read: ['/c/'] } })).body;
    expect((await world.send('GET', `${path}/operations/${operation.operationId}`)).body.state).toBe(
      'failed',
    );
    expect([etcd.permissionsOf('app'), etcd.users.has('gone')]).toEqual([['write /a/', 'read /c/'], false]);
    expect((await spec()).users).toEqual({ app: { write: ['/a/'], read: ['/c/'] } });
  });

  test('a replaced password survives a change of the permissions', async () => {
    const { etcd, setUsers, listed } = await tenantWith();
    await setUsers({ app: { write: ['/a/'], passwordHash } });
    await etcd.call('userChangePassword', { name: 'app', hashedPassword: btoa(replaced) });
    await setUsers({ app: { write: ['/a/', '/b/'] } });
    expect([hashOf(etcd, 'app'), (await listed()).users[0].passwordSalt]).toEqual([
      replaced,
      replaced.slice(0, 29),
    ]);
  });

  test('other roles and users are listed, until a request takes them away', async () => {
    const { world, etcd, setUsers, listed } = await tenantWith({ users: { app: { write: ['/a/'] } } });
    await etcd.call('userGrantRole', { user: 'app', role: 'root' });
    await addGuest(etcd);
    await world.syncUsersOf('acme');
    expect((await listed()).users).toMatchObject([
      { name: 'app', write: ['/a/'], roles: ['root'], otherAccess: ['reads and writes all keys'] },
      {
        name: 'guest',
        owner: 'etcd',
        roles: ['guests'],
        otherAccess: ['reads the keys from "a" to before "c"'],
      },
    ]);
    const users = { app: { write: ['/a/'] }, guest: null };
    expect((await world.send('PATCH', `${path}/users?ifPlan=harmless`, { users })).body.code).toBe(
      'needs-confirmation',
    );
    await setUsers(users);
    expect((await listed()).users).toMatchObject([{ name: 'app', roles: [], otherAccess: [] }]);
    expect([etcd.permissionsOf('app'), etcd.users.has('guest')]).toEqual([['write /a/'], false]);
  });

  test('authentication that was enabled by hand stays on, and the spec follows', async () => {
    const { world, etcd, setUsers, spec } = await tenantWith({ auth: 'off' });
    etcd.isEnabled = true;
    await setUsers({ app: { read: [''] } });
    await world.syncUsersOf('acme');
    expect([etcd.isEnabled, (await spec()).auth]).toEqual([true, 'on']);
  });
});

describe('a new cluster', () => {
  test('keeps what root has changed since the last observation', async () => {
    const { world, etcd, setUsers } = await tenantWith();
    await setUsers({ app: { write: ['/a/'], passwordHash }, gone: { read: [''] } });
    await etcd.call('userChangePassword', { name: 'app', hashedPassword: btoa(replaced) });
    await etcd.call('userDelete', { name: 'gone' });
    const { spec } = await published(await world.store.get('acme'), etcd);
    expect([hashOf(etcd, 'app'), etcd.users.has('gone'), Object.keys(spec.users)]).toEqual([
      replaced,
      false,
      ['app'],
    ]);
  });

  test('with older data gets the newest users, and nothing that was taken away since', async () => {
    const { world, etcd, setUsers } = await tenantWith({ users: { leaver: { write: [''] } } });
    await setUsers({ app: { write: [''], passwordHash } });
    await addGuest(etcd);
    await etcd.call('userAdd', { name: 'former' });
    await etcd.call('userGrantRole', { user: 'app', role: 'root' });
    const restored = copyOf(etcd);
    await etcd.call('userDelete', { name: 'former' });
    await etcd.call('userChangePassword', { name: 'app', hashedPassword: btoa(replaced) });
    await setUsers({ leaver: null, app: { read: ['/a'] }, newer: { read: ['/b'], passwordHash } });
    await published(await world.store.get('acme'), restored);
    expect([restored.isEnabled, restored.users, restored.roles]).toEqual([true, etcd.users, etcd.roles]);
  });

  test('with older data is completed after an interruption at any call', async () => {
    const { world, etcd, setUsers } = await tenantWith({ users: { a: { write: [''] }, b: { write: [''] } } });
    const old = copyOf(etcd);
    await setUsers({ a: { read: ['/a'] }, b: { read: ['/b'] } });
    const stored = await world.store.get('acme');
    const tenant = { ...stored, incarnation: { ...stored.incarnation, number: 2 } };
    const checked = withAnswer(tenant, tenant, await applyUsers(old, orderFor(tenant)));
    for (let calls = 0; calls < 6; calls++) {
      const restored = copyOf(old);
      let left = calls;
      const call = (...args) =>
        left-- > 0 ? restored.call(...args) : Promise.reject(new Error('interrupted'));
      await applyUsers({ call, stored: () => restored.stored() }, orderFor(checked)).catch(() => {});
      await published(checked, restored);
      expect(restored.roles).toEqual(etcd.roles);
    }
  });
});

describe('a lost answer', () => {
  test('does not let a switch succeed that etcd lacks', async () => {
    const { world, etcd, setSpec } = await tenantWith();
    await world.send('PATCH', path, { spec: { auth: 'off' } });
    await applyUsers(etcd, orderFor(await world.store.get('acme')));
    await setSpec({ auth: 'on' });
    expect(etcd.isEnabled).toBe(true);
  });

  test('does not hide that a change was taken back', async () => {
    const { world, etcd, setUsers } = await tenantWith({ users: { app: { read: ['/a'] } } });
    await world.send('PATCH', `${path}/users`, { users: { app: { write: [''] } } });
    await applyUsers(etcd, orderFor(await world.store.get('acme')));
    await setUsers({ app: { read: ['/a'] } });
    expect(etcd.permissionsOf('app')).toEqual(['read /a']);
  });
});

test('the password of a user does not return if it is removed and added before etcd has the removal', async () => {
  const { world, etcd, setUsers } = await tenantWith();
  await setUsers({ app: { write: ['/a'], passwordHash } });
  await world.send('PATCH', `${path}/users`, { users: { app: null } });
  await setUsers({ app: { write: ['/a'] } });
  expect(hashOf(etcd, 'app')).toBe('*');
});

describe('a first password', () => {
  const issue = { user: 'app', commonName: false, passwordHash };

  test('is one change in etcd, and restarts nothing', async () => {
    const { world, etcd } = await tenantWith({ users: { app: { write: ['/a'] } } });
    const before = etcd.revision;
    await world.send('POST', `${path}/credentials`, issue);
    expect([hashOf(etcd, 'app'), etcd.revision - before, world.restarted]).toEqual([passwordHash, 1, []]);
  });

  test('does not replace one that root has just set', async () => {
    const { world, etcd } = await tenantWith({ users: { app: { write: ['/a'] } } });
    await etcd.call('userChangePassword', { name: 'app', hashedPassword: btoa(replaced) });
    const { body } = await world.send('POST', `${path}/credentials`, issue);
    expect([hashOf(etcd, 'app'), body.detail]).toEqual([
      replaced,
      expect.stringContaining('has another password'),
    ]);
  });

  test('keeps the roles of a user that release 0.8 made without a login', async () => {
    const { world, etcd } = await tenantWith({ users: { app: { write: ['/a'] } } });
    Object.assign(etcd.users.get('app'), { hasPassword: false });
    await etcd.call('userGrantRole', { user: 'app', role: 'root' });
    await world.syncUsersOf('acme');
    await world.send('POST', `${path}/credentials`, issue);
    expect([hashOf(etcd, 'app'), [...etcd.users.get('app').roles]]).toEqual([
      passwordHash,
      ['etcd-nanny:app', 'root'],
    ]);
  });
});

test('a nanny carries out the orders of release 0.8', async () => {
  const { world, etcd } = await tenantWith({ users: { old: {}, app: { write: ['/a'] } } });
  await world.send('PATCH', `${path}/users`, { users: { old: null, app: { read: ['/b'], passwordHash } } });
  await applyUsers(etcd, orderForRelease08(orderFor(await world.store.get('acme'))));
  expect([etcd.users.has('old'), etcd.permissionsOf('app'), hashOf(etcd, 'app')]).toEqual([
    false,
    ['read /b'],
    passwordHash,
  ]);
});

test('a nanny refuses an overtaken order, but not for ever', () => {
  let nowMs = 0;
  const check = orderSequence(() => nowMs);
  check(5);
  expect(() => check(4)).toThrow('newer order');
  nowMs += 60_000;
  expect(() => check(4)).not.toThrow();
});
