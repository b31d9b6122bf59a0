import { describe, expect, test } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import { claimLifeMs } from '../../../../lambdas/features/5-oversight/teams/claims.ts';
import { upTo } from '../../../fakes/sim/sim-bucket.ts';
import { createSource } from '../../../fakes/source-bucket.ts';
import { makeUnreadable } from '../../../fakes/unreadable.ts';
import { migrateFrom } from '../migration/world.ts';
import { outcomeOf, refused, teamWorld } from './world.ts';

describe('a new tenant', () => {
  test.each([
    [{ tenants: 1 }, {}, 'is limited to 1 tenant and uses 1, and "pay-b" would add 1. Delete a tenant'],
    [{ vcpu: 4 }, { size: 'medium' }, 'is limited to 4 vCPU and uses 1.5, and "pay-b" would add 3.'],
    [{ vcpu: 4 }, { autoscale: { min: 'small', max: 'large' } }, 'uses 1.5, and "pay-b" would add 6.'],
    [{ storageGiB: 59 }, {}, 'is limited to 59 GiB of storage and uses 30, and "pay-b" would add 30.'],
    [{ largestSize: 'small' }, { size: 'large' }, 'size small (largestSize), and "pay-b" could become large'],
  ] as const)('above %j is refused with the limit and the usage', async (limits, spec, detail) => {
    const world = teamWorld(limits);
    await world.put('pay-a');
    const { body } = await world.put('pay-b', spec);
    expect(body).toMatchObject({ status: 403, code: refused, detail: expect.stringContaining(detail) });
    expect(await world.store.get('pay-b')).toBeUndefined();
    expect(Object.keys(await world.store.reservations('cell-1'))).toEqual(['pay-a']);
  });

  test('may reach the limits exactly, and tenants outside the prefix do not count', async () => {
    const world = teamWorld({ tenants: 2, vcpu: 3, storageGiB: 60, largestSize: 'small' });
    const answers = [
      await world.put('other', { size: 'large' }),
      await world.put('pay-a'),
      await world.put('pay-b'),
    ];
    expect(answers.map(outcomeOf)).toEqual([202, 202, 202]);
    expect(outcomeOf(await world.put('pay-b'))).toBe(200);
  });

  test('counts tenants that are older than the team, and unreadable ones', async () => {
    const world = teamWorld();
    await world.put('pay-a');
    await world.put('pay-b');
    makeUnreadable(world.store, 'pay-b');
    world.team.limits = { tenants: 2 };
    expect(outcomeOf(await world.put('pay-c'))).toBe(refused);
  });

  test('takes the place of a deleted one at once', async () => {
    const world = teamWorld({ tenants: 1 });
    await world.put('pay-a');
    await world.remove('pay-a');
    expect(outcomeOf(await world.put('pay-b'))).toBe(202);
  });

  test('counts however long the index of names lags', async () => {
    const world = teamWorld({ tenants: 2 });
    world.store.list = async () => ({ items: [] });
    for (const name of ['pay-a', 'pay-b']) {
      await world.put(name);
      world.advance(2 * claimLifeMs);
    }
    expect(outcomeOf(await world.put('pay-c'))).toBe(refused);
  });

  test('whose request failed midway holds its place only for a minute', async () => {
    const world = teamWorld({ tenants: 1 });
    const create = world.store.create.bind(world.store);
    world.store.create = () => Promise.reject(new TransientError('timed out'));
    expect((await world.put('pay-a')).status).toBe(503);
    world.store.create = create;
    expect(outcomeOf(await world.put('pay-b'))).toBe(refused);
    world.advance(claimLifeMs);
    expect(outcomeOf(await world.put('pay-b'))).toBe(202);
    expect((await world.store.getTeamClaims('payments'))?.claims).toMatchObject([{ tenantId: 'pay-b' }]);
  });

  test('is refused as a clone, also of a deleted tenant and in a dry run', async () => {
    const world = teamWorld({ tenants: 1 });
    await world.serving('pay-old');
    await world.remove('pay-old');
    await world.serving('pay-b');
    await world.serving('other');
    const clones = async (path: string) => {
      const clone = async (dryRun: boolean) =>
        outcomeOf(await world.send('POST', path, { to: 'newest', into: 'pay-a', dryRun }));
      return [await clone(true), await clone(false)];
    };
    expect(await clones('/v1/moves/other/clone')).toEqual([refused, refused]);
    expect(await clones('/v1/lives/pay-old/last/restore')).toEqual([refused, refused]);
    expect(await world.store.reservations('cell-1')).not.toHaveProperty('pay-a');
  });

  test('is refused as an import, before and after the upload, and as a migration', async () => {
    const world = teamWorld();
    const file = { bytes: 1_000, etcdVersion: '3.5.0' };
    const { key } = (await world.post('pay-a', 'uploads', file)).body;
    world.bucket.put(key, upTo(77));
    world.team.limits = { tenants: 0 };
    const snapshot = { ...file, key, sha256: 'a'.repeat(64), revision: 77 };
    const answers = [
      await world.post('pay-b', 'uploads', file),
      await world.send('PUT', '/v1/tenants/pay-a', { snapshot }),
      await world.send('PUT', '/v1/tenants/pay-c', { migrateFrom }),
    ];
    expect(answers.map(outcomeOf)).toEqual([refused, refused, refused]);
  });

  test.each([true, false])('is refused as a failover (dry run: %s)', async (dryRun) => {
    const source = await createSource();
    const world = teamWorld({ vcpu: 1 }, { restoreSources: ['old-backups'], sourceOf: () => source });
    world.advance(3_600_000);
    const body = { into: 'pay-a', dryRun };
    expect(outcomeOf(await world.send('POST', '/v1/sources/old-backups/tenants/acme/restore', body))).toBe(
      refused,
    );
  });
});

describe('a change of a tenant', () => {
  const increases = [
    { members: 5 },
    { size: 'medium' },
    { storageGiB: 11 },
    { autoscale: { min: 'small', max: 'medium' } },
  ];

  test.each(increases)('to %j is refused on every route, and changes nothing', async (spec) => {
    const world = teamWorld({ vcpu: 1.5, storageGiB: 30 });
    await world.serving('pay-a');
    const before = await world.store.get('pay-a');
    const answers = [
      await world.put('pay-a', spec),
      await world.patch('pay-a', spec),
      await world.send('PATCH', '/v1/tenants/pay-a/settings', { spec }),
    ];
    expect(answers.map(outcomeOf)).toEqual([refused, refused, refused]);
    expect(await world.store.get('pay-a')).toEqual(before);
  });

  test('counts while it waits for the maintenance window', async () => {
    const world = teamWorld({ vcpu: 4 });
    await world.serving('pay-a', { maintenanceWindow: 'Wed 03:00-04:00' });
    expect(outcomeOf(await world.patch('pay-a', { size: 'medium' }))).toBe(202);
    expect((await world.store.get('pay-a'))?.spec.size).toBe('small');
    expect(outcomeOf(await world.put('pay-b'))).toBe(refused);
  });

  test('frees nothing before it has finished, so it can be cancelled', async () => {
    const world = teamWorld({ vcpu: 3 });
    await world.serving('pay-a', { size: 'medium' });
    const { operation } = (await world.patch('pay-a', { size: 'small' })).body;
    expect(outcomeOf(await world.put('pay-b'))).toBe(refused);
    expect((await world.post('pay-a', `operations/${operation.operationId}/cancel`)).status).toBeLessThan(
      300,
    );
    await world.patch('pay-a', { size: 'small' });
    await world.write('pay-a', ({ operation: _finished, ...tenant }) => tenant);
    expect(outcomeOf(await world.put('pay-b'))).toBe(202);
  });

  test.each([{ size: 'medium' }, { members: 1 }, { labels: { tier: 'gold' } }, { quotaMiB: 3_072 }])(
    'to %j is accepted above a lowered limit, because it adds nothing',
    async (spec) => {
      const world = teamWorld();
      await world.serving('pay-a', { size: 'large' });
      world.team.limits = { tenants: 0, vcpu: 0, storageGiB: 0, largestSize: 'micro' };
      expect(outcomeOf(await world.patch('pay-a', spec))).toBe(202);
    },
  );

  test('is checked only against the limits whose usage it raises', async () => {
    const world = teamWorld();
    await world.serving('pay-a');
    world.team.limits = { tenants: 0, vcpu: 1, storageGiB: 60 };
    expect(outcomeOf(await world.patch('pay-a', { storageGiB: 20 }))).toBe(202);
  });
});
