import { beforeEach, describe, expect, test } from 'vitest';
import { deltaPrefix } from '../../../../../contracts/backup/keys.ts';
import { tombstoneOf } from '../../../../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import { backup } from '../../../../contracts/tenant-record.ts';
import { upTo } from '../../../../fakes/sim/sim-bucket.ts';
import { callerArn, createWorld, type World } from '../../../api/world.ts';

let world: World;
let deltas: string;
const full = backup('acme', '01B', { revision: 1_000, contentAt: '2026-01-01T00:00:00.000Z' });
const path = '/v1/tenants/acme/credentials/download';

beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme');
  const { cell } = await world.finishCreation('acme');
  deltas = deltaPrefix(cell, 'acme', 1);
  world.bucket.put(full.key, upTo(full.revision));
  await world.store.putBackup(full);
  world.bucket.ship(deltas, 1, upTo(1_500));
});

const download = (body?: unknown) => world.send('POST', path, body);
const timeline = async (): Promise<string> => (await world.send('GET', '/v1/tenants/acme/timeline')).text;

async function deleteTenant(): Promise<string> {
  const tenant = (await world.store.get('acme'))!;
  await world.store.putTombstone(tombstoneOf(tenant, world.deps.clock.now()));
  await world.store.remove('acme', tenant.recordVersion);
  world.advance(60_000);
  return tenant.id!;
}

describe('POST /v1/tenants/{id}/credentials/download', () => {
  test.each(['newest', 1_200, '1 second ago'])('resolves %s as the preview of a restore does', async (to) => {
    const seenAt = world.deps.clock.now().toISOString();
    await world.write('acme', (tenant) => ({ ...tenant, highestRevision: 1_500, health: { seenAt } }));
    const { status, body } = await download({ to });
    const preview = await world.send('POST', '/v1/tenants/acme/restore', { to, dryRun: true });
    expect([status, preview.status]).toEqual([200, 200]);
    const { backupId, revision, coveredUntil, gap } = preview.body.estimate;
    expect(body).toMatchObject({
      pin: { backupId, expectedRevision: revision, contentAt: coveredUntil },
      gap,
    });
  });

  test('issues credentials for the snapshot and its deltas, records the caller and starts no operation', async () => {
    expect((await download()).body).toMatchObject({ bucket: 'backups', pin: { expectedRevision: 1_500 } });
    expect(world.lent).toEqual([full.key, deltas]);
    expect(await timeline()).toContain(`Download of the newest state (backup 01B) requested by ${callerArn}`);
    expect((await world.store.get('acme'))?.operation).toBeUndefined();
  });

  test('issues new credentials for a repeated Idempotency-Key, and stores none', async () => {
    const send = () => world.send('POST', path, {}, { headers: { 'idempotency-key': 'one' } });
    expect((await send()).status).toBe(200);
    expect((await send()).body).toHaveProperty('credentials.secretAccessKey');
    expect(await world.store.getIdempotent('acme', 'one')).toMatchObject({ body: '' });
  });

  test('issues nothing for a point that cannot be restored, a bad request or an unknown tenant', async () => {
    expect((await download({ to: 9_999 })).status).toBe(409);
    expect((await download({ to: '2999-01-01T00:00:00Z' })).body.detail).toContain('in the future');
    expect((await download({ to: 'whenever' })).status).toBe(400);
    expect((await download({ into: 'other' })).status).toBe(400);
    expect((await world.send('POST', '/v1/tenants/other/credentials/download')).status).toBe(404);
    expect(world.lent).toEqual([]);
  });

  test('leaves a deleted tenant to the route for those, which works until its backups expire', async () => {
    const downloadLast = () => world.send('POST', '/v1/lives/acme/last/credentials/download');
    expect((await downloadLast()).body.detail).toContain('is in use');
    await deleteTenant();
    expect((await download()).status).toBe(404);
    expect((await downloadLast()).body).toMatchObject({ pin: { expectedRevision: 1_500 } });
    expect(await timeline()).toContain('Download of the newest state');
    world.advance(36 * 86_400_000);
    expect((await downloadLast()).body.detail).toContain('are being removed');
  });

  test("does not give a deleted tenant's backups to a new tenant with the same name", async () => {
    const id = await deleteTenant();
    await world.send('PUT', '/v1/tenants/acme');
    expect((await download()).status).toBe(409);
    expect((await download({ to: 1_200 })).status).toBe(409);
    const former = await world.send('POST', `/v1/lives/acme/${id}/credentials/download`);
    expect(former.body).toMatchObject({ pin: { backupId: '01B', expectedRevision: 1_500 } });
    expect(await timeline()).not.toContain('Download');
  });
});
