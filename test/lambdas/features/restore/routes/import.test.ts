import { beforeEach, describe, expect, test } from 'vitest';
import { createClientCa } from '../../../../../cli/credentials/create-client-ca.ts';
import { upTo } from '../../../../fakes/sim/sim-bucket.ts';
import { createWorld } from '../../../api/world.ts';
import { migrateFrom } from '../../migration/world.ts';

let world: ReturnType<typeof createWorld>;
beforeEach(() => {
  world = createWorld({ versions: { default: '3.6.18', offered: ['3.5.37', '3.6.18', '3.7.5'] } });
});

/** Every object in the fake bucket has this size. */
const file = { bytes: 1_000, etcdVersion: '3.5.0' };
const lend = (body: object = file, tenant = 'acme') =>
  world.send('POST', `/v1/tenants/${tenant}/uploads`, body);
/** A caller's description of the file under the key. */
const facts = (key: string, more: object = {}) => ({
  key,
  sha256: 'a'.repeat(64),
  revision: 77,
  ...file,
  ...more,
});
const create = (snapshot: object, spec: object = {}, tenant = 'acme') =>
  world.send('PUT', `/v1/tenants/${tenant}`, { spec, snapshot });

async function uploaded(): Promise<string> {
  const { body } = await lend();
  world.bucket.put(body.key, upTo(77));
  return body.key;
}

describe('a tenant created from an uploaded snapshot', () => {
  test('the upload gets a key of its own, and credentials for that key alone', async () => {
    const { status, body } = await lend();
    expect(status).toBe(200);
    expect(body).toMatchObject({
      bucket: 'backups',
      key: expect.stringMatching(/^uploads\/cell-1\/acme\/[0-9A-Z]{26}\.snap$/),
      credentials: { accessKeyId: 'AKIDEXAMPLE' },
    });
    // Once more for the same key, when the credentials expire before the upload does.
    expect((await lend({ ...file, key: body.key })).body.key).toBe(body.key);
    expect(world.lent).toEqual([body.key, body.key]);
  });

  test.each([
    ['on', 'by default', false, undefined],
    ['off', 'if it trusts a CA of existing clients', true, undefined],
    ['off', 'on request', false, 'off'],
    ['on', 'on request, also with a CA of existing clients', true, 'on'],
  ])('has authentication %s %s, like a migrated one', async (expected, _, hasCa, auth) => {
    const clientCas = hasCa ? [(await createClientCa(world.deps, 'own')).certificate] : [];
    const spec = { auth, clientCas };
    for (const { body } of [
      await create(facts(await uploaded()), spec),
      await world.send('PUT', '/v1/tenants/migrated', { spec, migrateFrom }),
    ]) {
      const warns = body.effects.some(({ message }) =>
        message.startsWith('Unless the data has authentication'),
      );
      expect([body.tenant.spec.auth, warns]).toEqual([expected, expected === 'off']);
    }
  });

  test('is restored from the upload, and the same request again answers the same operation', async () => {
    const key = await uploaded();
    const { status, body } = await create(facts(key), { members: 1 });
    expect([status, body.operation.kind]).toEqual([202, 'create']);
    expect(await world.store.get('acme')).toMatchObject({
      cell: 'cell-1',
      spec: { members: 1, version: '3.6.18', grpc: 'shared' },
      restore: { pin: { key, revision: 77, uploaded: true }, operationId: body.operation.operationId },
    });
    expect((await create(facts(key), { members: 1 })).body.operation.operationId).toBe(
      body.operation.operationId,
    );
    const other = await create(facts(key.replace(/.{5}\.snap$/, '00000.snap')));
    expect(other.body).toMatchObject({
      status: 409,
      detail: expect.stringContaining('can only be imported into a new tenant'),
    });
  });

  test('can be declared with the same snapshot after a restore', async () => {
    const key = await uploaded();
    await create(facts(key));
    await world.finishCreation('acme');
    await world.write('acme', ({ restore, ...tenant }) => ({
      ...tenant,
      restore: { ...restore!, pin: { ...restore!.pin, key: 'a/later/backup.snap' } },
    }));
    expect((await create(facts(key))).status).toBe(200);
  });

  test.each([
    ['of a newer minor than the default makes a tenant of that minor', '3.7.0', {}, '3.7.5'],
    ['of an old minor makes a tenant of the default version', '3.4.0', {}, '3.6.18'],
    ['makes a tenant of the version that was asked for', '3.4.0', { version: '3.5' }, '3.5.37'],
  ])('a snapshot %s', async (_, etcdVersion, spec, version) => {
    const key = await uploaded();
    expect((await create(facts(key, { etcdVersion }), spec)).status).toBe(202);
    expect((await world.store.get('acme'))!.spec.version).toBe(version);
  });

  test.each([
    [
      'too large for the quota',
      { bytes: 3 * 2 ** 30 },
      {},
      400,
      /quota of 2048 MiB is less than the size of the snapshot \(3072 MiB\)/,
    ],
    [
      'newer than the version asked for',
      { etcdVersion: '3.6.0' },
      { version: '3.5' },
      409,
      /3\.6, which 3\.5\.37 cannot read. Request version 3\.6/,
    ],
    ['newer than all on offer', { etcdVersion: '3.8.0' }, {}, 409, /3\.8 is not offered/],
    ['older than can be read', { etcdVersion: '3.3.0' }, {}, 409, /3\.4 is the oldest/],
  ])(
    'one that is %s is refused before it is uploaded, and at the creation',
    async (_, more, spec, status, detail) => {
      expect((await lend({ ...file, ...more, spec })).body).toMatchObject({
        status,
        detail: expect.stringMatching(detail),
      });
      expect(world.lent).toEqual([]);
      const key = await uploaded();
      const refused = await create(facts(key, more), spec);
      expect(refused.status).toBeGreaterThanOrEqual(400);
      expect(await world.store.get('acme')).toBeUndefined();
    },
  );

  test('an upload that is missing, incomplete or of another tenant creates no tenant', async () => {
    const key = await uploaded();
    const missing = key.replace(/.{5}\.snap$/, '00000.snap');
    expect((await create(facts(missing))).body.detail).toContain('There is no object at');
    expect((await create(facts(key, { bytes: 999 }))).body.detail).toContain('has 1000 bytes, not 999');
    expect((await create(facts(key), {}, 'bravo')).body.detail).toContain('is not an upload for "bravo"');
    expect((await create(facts('cell-1/acme/1/full/x.snap'))).body.detail).toContain(
      'is not an upload for "acme"',
    );
    expect((await create({ key })).body.problems.map(({ field }: { field: string }) => field)).toContain(
      'snapshot.sha256',
    );
    expect((await lend({})).body.problems.map(({ field }: { field: string }) => field)).toContain('bytes');
    expect(await world.store.get('acme')).toBeUndefined();
  });

  test('a name that is taken is refused before anything is uploaded', async () => {
    await world.send('PUT', '/v1/tenants/acme');
    expect((await lend()).body).toMatchObject({ status: 409, code: 'conflict' });
  });
});
