import { beforeEach, describe, expect, test } from 'vitest';
import { backupPrefix } from '../../../../../contracts/backup/keys.ts';
import { backup } from '../../../../contracts/tenant-record.ts';
import { callerArn, createWorld, type World } from '../../../api/world.ts';

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme');
  await world.finishCreation('acme');
});

const path = '/v1/tenants/acme/credentials/data';
const timeline = async (): Promise<string> => (await world.send('GET', '/v1/tenants/acme/timeline')).text;

/** One full snapshot for each incarnation, a day apart. The last one is new. */
async function backUp(incarnations: number): Promise<void> {
  for (let incarnation = 1; incarnation <= incarnations; incarnation += 1) {
    world.advance(25 * 3_600_000);
    const contentAt = world.deps.clock.now().toISOString();
    await world.store.putBackup(
      backup('acme', `0${incarnation}`, { incarnation, contentAt, key: `full-${incarnation}` }),
    );
  }
}

describe('POST /v1/tenants/{id}/credentials/data', () => {
  test('issues credentials for the incarnations of the restore window, and records the caller', async () => {
    await backUp(3);
    const { body } = await world.send('POST', path, { purpose: 'top' });
    expect(body.incarnations).toMatchObject([{ number: 3 }, { number: 2 }]);
    expect(world.lent).toEqual([
      'full-3',
      backupPrefix('cell-1', 'acme', 3),
      'full-2',
      backupPrefix('cell-1', 'acme', 2),
    ]);
    expect(await timeline()).toContain(`Read access to the data (top) requested by ${callerArn}`);
  });

  test('gives no access to the backups of a deleted tenant with the same name', async () => {
    await backUp(2);
    await world.write('acme', (tenant) => ({ ...tenant, firstIncarnation: 2 }));
    const { body } = await world.send('POST', path, { purpose: 'top' });
    expect(body.backups).toMatchObject([{ incarnation: 2 }]);
    expect(world.lent).toEqual(['full-2', backupPrefix('cell-1', 'acme', 2)]);
  });

  test('is not reachable with GET, which read-only policies allow', async () => {
    await backUp(1);
    expect((await world.send('GET', path)).status).toBe(405);
    expect(world.lent).toEqual([]);
  });

  test('says how to get a first backup', async () => {
    expect(await world.send('POST', path, { purpose: 'top' })).toMatchObject({
      status: 409,
      body: { detail: expect.stringContaining('nanny backup create acme') },
    });
  });
});

describe('POST /v1/tenants/{id}/undo', () => {
  const report = { state: 'started', to: 5, asOf: 9, keys: 3, done: 0 };

  test('puts the undo and its caller on the timeline', async () => {
    await world.send('POST', '/v1/tenants/acme/undo', report);
    expect(await timeline()).toContain(
      `Undo of 3 keys from revision 9 back to revision 5 started by ${callerArn}`,
    );
  });

  test('accepts no key names', async () => {
    expect((await world.send('POST', '/v1/tenants/acme/undo', { ...report, prefix: '/a' })).status).toBe(400);
  });
});
