import { expect, test } from 'vitest';
import { judgeTenants } from '../../../../cli/check/deployed/tenants.ts';
import { tenantLines } from '../../../../cli/terminal/show-tenant.ts';
import { attentionReason } from '../../../../console/model/fleet.ts';
import { lossesOf, withWriteLoss } from '../../../../lambdas/features/1-cluster/health/losses.ts';
import { alarmsWithWarnings } from '../../../../lambdas/features/5-oversight/monitoring/warnings.ts';
import { apiOver } from '../../api/over-world.ts';
import { healed, kill, record, started } from '../repair/world.ts';
import { backedUp, restore } from '../restore/world.ts';

const settings = { deploymentName: 'd', topicArn: 't', runbookUrl: 'r', pageAfterMinutes: 15 };

async function scene(volume: 'ebs' | 'ephemeral') {
  const world = await started({}, { volume });
  const api = await apiOver(world);
  await backedUp(world, 1_000);
  return {
    world,
    api,
    async replaced(number: number) {
      await world.until(async () => (await record(world)).incarnation.number === number, 900);
      await world.until(healed(world), 900);
    },
    paging: async () =>
      alarmsWithWarnings(await record(world), settings, world.clock.now())!.metric.filter(
        ({ notifies, name }) => notifies && !name.endsWith('/split-brain'),
      ),
  };
}

test('each loss has an alarm with its revisions and period, and is shown until it is acknowledged', async () => {
  const { world, api, replaced, paging } = await scene('ephemeral');
  for (const number of [2, 3]) {
    kill(world, 3);
    await replaced(number);
  }
  expect(await paging()).toMatchObject([
    { name: 'd/acme/writes-lost/2', description: expect.stringMatching(/1000.* between 2026-\S+ and 2026-/) },
    { name: 'd/acme/writes-lost/3' },
  ]);
  const { body: tenant } = await api.send('GET', '');
  expect(tenantLines(tenant, world.clock.now()).join()).toContain('nanny acknowledge acme --loss 2');
  expect(judgeTenants({ items: [tenant], unreadable: [] }).says).toContain('unacknowledged loss');
  expect(attentionReason(tenant)).toContain(tenant.losses[0].message);

  await api.send('POST', '/losses/acknowledge', { id: 2, reason: 'replayed' });
  expect((await api.send('GET', '')).body.losses).toMatchObject([{ id: 3 }]);
  await api.send('POST', '/losses/acknowledge');
  expect(await paging()).toEqual([]);
  expect(JSON.stringify(await world.store.listEvents('acme', { limit: 500 }))).toContain(
    'user/paula: replayed',
  );
});

test('neither a recovery that loses nothing nor a restore pages', async () => {
  const { world, replaced, paging } = await scene('ebs');
  kill(world, 3);
  await replaced(2);
  await restore(world, { kind: 'revision', revision: 1_000 });
  await replaced(3);
  expect(await paging()).toEqual([]);
});

test('no loss is dropped when the record is full', () => {
  const discarded = (n: number) =>
    ({
      extent: 'known',
      afterRevision: n * 10,
      lastRevision: n * 10 + 1,
      revisions: 1,
      since: null,
      until: '',
    }) as const;
  const tenant = [2, 3, 4, 5, 6].reduce(
    ({ health }, number) => withWriteLoss({ health, incarnation: { number } }, discarded(number)),
    {},
  );
  expect(lossesOf(tenant)).toMatchObject([
    { discarded: { afterRevision: 20, lastRevision: 41, revisions: 3 } },
    { id: 5 },
    { id: 6 },
  ]);
});
