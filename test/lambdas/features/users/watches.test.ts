import { hashSync } from 'bcryptjs';
import { describe, expect, test, vi } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import { orderFor } from '../../../../lambdas/features/1-cluster/users/order.ts';
import { applyUsers } from '../../../../node-image/src/admin/users.ts';
import { apiOver } from '../../api/over-world.ts';
import { created, settled, stepsOf } from '../membership/support.ts';
import { passwordHash, path, tenantWith } from './support.ts';

describe('the members are restarted, as the effects say,', () => {
  const app = { write: ['/app/'], read: ['/shared/'] };

  test.each([
    ['for a removal', { app: null }, true],
    ['for a narrower prefix', { app: { ...app, read: ['/shared/a'] } }, true],
    ['for a replaced password', { app: { ...app, passwordHash: hashSync('other', 4) } }, true],
    ['not for a wider prefix', { app: { ...app, read: ['/s'] } }, false],
    ['not if the user may still read what it wrote', { app: { read: ['/app/', '/shared/'] } }, false],
    ['not for a new user', { other: app }, false],
    ['not for the removal of a user without keys', { scraper: null }, false],
  ])('%s', async (_, users, restarts) => {
    const { world, setUsers } = await tenantWith();
    await setUsers({ app: { ...app, passwordHash }, scraper: { read: [] } });
    const { effects } = (await setUsers(users)).body;
    expect(world.restarted).toHaveLength(Number(restarts));
    expect(effects.some(({ code }) => code === 'interrupts-clients')).toBe(restarts);
  });

  test.each([
    ['when authentication begins to restrict a user', { read: ['/a'] }, true],
    ['not when it restricts nobody', { write: [''] }, false],
  ])('%s', async (_, user, restarts) => {
    const { world, setSpec } = await tenantWith({ auth: 'off', users: { app: user } });
    const { effects } = (await setSpec({ auth: 'on' })).body;
    expect(world.restarted).toHaveLength(Number(restarts));
    expect(effects.some(({ code }) => code === 'interrupts-clients')).toBe(restarts);
  });
});

test('a plan knows that a new password interrupts clients', async () => {
  const { world, setUsers } = await tenantWith();
  await setUsers({ app: { write: ['/app/'], passwordHash } });
  const wish = { action: 'users', users: { app: { keep: true, newPassword: true } } };
  expect((await world.send('POST', `${path}/plan`, wish)).body.effects).toMatchObject([
    { code: 'interrupts-clients' },
  ]);
});

test('a role that root has just granted is taken away with its watches', async () => {
  const { world, etcd, setUsers } = await tenantWith({ users: { app: { write: ['/app/'] } } });
  await etcd.call('userGrantRole', { user: 'app', role: 'root' });
  await setUsers({ app: { write: ['/app/'] } });
  expect(world.restarted).toEqual(['acme']);
  expect((await world.send('GET', path)).body.spec.users).toEqual({ app: { write: ['/app/'] } });
});

test('the plan of turning authentication on knows that it restricts a user that was made in etcd', async () => {
  const { world, etcd, setSpec } = await tenantWith({ auth: 'off' });
  await etcd.call('userAdd', { name: 'guest' });
  await world.syncUsersOf('acme');
  const { effects } = (await setSpec({ auth: 'on' })).body;
  expect(effects.map(({ code }) => code)).toContain('interrupts-clients');
});

test.each([
  ['is answered', false],
  ['loses its first answer', true],
])('a password that root has just set is replaced with its watches, if the order %s', async (_, isLost) => {
  const { world, etcd } = await tenantWith({ users: { app: { write: ['/app/'] } } });
  await etcd.call('userChangePassword', { name: 'app', hashedPassword: btoa(hashSync('by root', 4)) });
  await world.send('PATCH', `${path}/users`, { users: { app: { passwordHash } } });
  if (isLost) await applyUsers(etcd, orderFor(await world.store.get('acme')));
  await world.sweepUsers();
  await world.send('PATCH', `${path}/users`, { users: { other: { read: ['/a'] } } });
  await world.sweepUsers();
  expect(world.restarted).toEqual(['acme']);
});

describe('a removal', () => {
  async function scene(members = 3) {
    const world = await created({}, { members, auth: 'on', users: { app: { write: ['/app/'] } } });
    await world.settle(20 * 60);
    const api = await apiOver(world);
    const restarts = async () =>
      (await stepsOf(world, 'withdraw')).filter((step) => step === 'end-connections').length;
    return { world, api, restarts, remove: () => api.ask('PATCH', '/users', { users: { app: null } }) };
  }

  test.each([1, 3])(
    'succeeds when each of %i members has been restarted, and leaves the tenant idle',
    async (members) => {
      const { world, api, restarts, remove } = await scene(members);
      expect((await api.ended(await remove(), 60)).state).toBe('succeeded');
      expect([await restarts(), (await world.store.get('acme')).operation]).toEqual([members, undefined]);
      expect(await settled(world)).toEqual([]);
      expect((await world.store.get('acme')).users).not.toHaveProperty('openWatches');
    },
  );

  test('succeeds although the descriptor cannot be written for some time', async () => {
    const { world, api, remove } = await scene(1);
    const put = vi
      .spyOn(world.control.descriptors, 'put')
      .mockRejectedValue(new TransientError('S3 is slow'));
    const removal = await remove();
    await world.settle(40);
    put.mockRestore();
    expect((await api.ended(removal, 45)).state).toBe('succeeded');
  });

  test('that is repeated meanwhile waits for the restarts too, which cannot be cancelled', async () => {
    const { world, api, restarts, remove } = await scene();
    await remove();
    await world.until(async () => (await restarts()) === 1, 60);
    const { operation } = await world.store.get('acme');
    expect((await api.send('POST', `/operations/${operation.operationId}/cancel`, {})).status).toBe(409);
    expect((await api.ended(await remove())).state).toBe('succeeded');
    expect(await restarts()).toBeGreaterThanOrEqual(3);
  });

  test('during a scale reaches etcd at once, and succeeds after the restarts that follow it', async () => {
    const { world, api, restarts, remove } = await scene();
    const scale = await api.ask('PATCH', '', { spec: { members: 5 } });
    const removal = await remove();
    expect(await world.until(async () => (await api.send('GET', '/users')).body.isApplied, 10)).toBe(true);
    expect((await api.ended(removal)).state).toBe('succeeded');
    expect([(await api.operation(scale)).state, (await restarts()) >= 3]).toEqual(['succeeded', true]);
  });
});
