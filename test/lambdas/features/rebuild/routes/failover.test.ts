import { beforeEach, describe, expect, test } from 'vitest';
import { bumpFor } from '../../../../../contracts/etcd/revisions.ts';
import { ControlPlaneError } from '../../../../../contracts/lib/errors.ts';
import { tombstoneOf } from '../../../../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import { createSource, type Source } from '../../../../fakes/source-bucket.ts';
import { createWorld, type World } from '../../../api/world.ts';

const bucket = 'old-backups';
const path = `/v1/sources/${bucket}/tenants/acme/restore`;
const confirmed = { oldClusterStopped: true };
let source: Source;
let world: World;

beforeEach(async () => {
  source = await createSource();
  world = createWorld({ restoreSources: [bucket], sourceOf: () => source });
  world.advance(3_600_000);
});

const record = async (name = 'acme') => (await world.store.get(name))!;

describe('a restore from another deployment', () => {
  test('keeps the spec, the CA and the revoked certificates, with keys re-encrypted', async () => {
    const { status, body } = await world.send('POST', path, confirmed);
    expect([status, body.estimate]).toMatchObject([202, { revision: 30, gap: null, lostRevisions: 0 }]);
    const { spec, pki, restore } = await record();
    expect([spec, pki?.caBundle, pki?.revoked]).toEqual([
      source.tenant.spec,
      source.tenant.pki.caBundle,
      source.tenant.pki.revoked,
    ]);
    expect(await world.keyVault.decrypt('acme', 'ca', pki!.caKey)).toBe(source.caKey);
    expect(restore?.pin).toMatchObject({ bucket, until: { revision: 30 } });
    expect((await world.send('GET', '/v1/tenants/acme/credentials')).body.certificates).toMatchObject([
      { user: 'app' },
    ]);
  });

  test('refuses a new name that ends in a hyphen', async () => {
    const { status, body } = await world.send('POST', path, { into: 'acme-', dryRun: true });
    expect([status, body.detail]).toEqual([
      400,
      expect.stringContaining('must end with a letter or a digit'),
    ]);
  });

  test('creates a new CA only for a tenant whose key is missing', async () => {
    const body = { ...confirmed, newCa: true };
    expect((await world.send('POST', path, { ...body, dryRun: true })).body.newCa).toBe(false);
    source.descriptors.caKeys.clear();
    expect([(await world.send('POST', path, body)).body.newCa, (await record()).pki]).toEqual([
      true,
      undefined,
    ]);
  });

  test('reuses no revision of an earlier failover that was deleted', async () => {
    const baseOf = async () => 30 + bumpFor(await record(), 30);
    await world.send('POST', path, confirmed);
    const first = await record();
    // It has recovered twice, and each of its incarnations has taken writes.
    const reached = (await baseOf()) + 2 * bumpFor({ highestRevision: 0 }, 0) + 500_000_000;
    const incarnation = { ...first.incarnation, number: 3 };
    await world.store.putTombstone(tombstoneOf({ ...first, incarnation }, world.deps.clock.now()));
    await world.store.remove('acme', first.recordVersion);
    expect((await world.send('POST', path, confirmed)).status).toBe(202);
    expect(await baseOf()).toBeGreaterThan(reached);
  });

  test('says so if it falls back to an older patch of etcd', async () => {
    const olderPatch = async () => (await world.send('POST', path, { dryRun: true })).body.olderPatch;
    expect(await olderPatch()).toBeUndefined();
    source.descriptor.tenant = { ...source.tenant, spec: { ...source.tenant.spec, version: '3.6.99' } };
    expect(await olderPatch()).toEqual({ from: '3.6.99', to: expect.stringMatching(/^3\.6\.1\d$/) });
  });

  test('changes nothing in a dry run', async () => {
    const { status, body } = await world.send('POST', path, { dryRun: true });
    expect([status, body.tenant, await world.store.get('acme')]).toEqual([200, null, undefined]);
  });

  test('is not begun again when it is repeated', async () => {
    const first = await world.send('POST', path, confirmed);
    source.addDelta(31, 40);
    const { status, body } = await world.send('POST', path, confirmed);
    expect([status, body.operation.operationId, body.estimate]).toEqual([
      200,
      first.body.operation.operationId,
      first.body.estimate,
    ]);
  });

  test('stops before a missing delta, and counts the revisions after it as lost', async () => {
    source.addDelta(41, 50);
    const { estimate } = (await world.send('POST', path, { dryRun: true })).body;
    expect(estimate).toMatchObject({ revision: 30, gap: { from: 31, to: 40 }, lostRevisions: 20 });
  });

  test('skips a backup whose object has not arrived, and finds one that only has its receipt', async () => {
    source.addFull(25, { object: false });
    expect((await world.send('POST', path, { dryRun: true })).body.estimate.revision).toBe(30);
    const backupId = source.addFull(60, { manifest: false });
    expect((await world.send('POST', path, { dryRun: true })).body.estimate).toMatchObject({
      backupId,
      revision: 60,
    });
  });

  test('into another name is a clone with its own CA, and needs no confirmation', async () => {
    expect((await world.send('POST', path, { into: 'trial' })).status).toBe(202);
    const { pki, spec, origin } = await record('trial');
    expect([pki, spec.dnsNames, origin?.watch]).toEqual([undefined, [], undefined]);
  });

  test.each([
    ['without confirmation', () => {}, {}, 409, /no client can write to the old cluster/],
    [
      'while the old cluster saves changes',
      () => source.addDelta(31, 40, world.deps.clock.now()),
      confirmed,
      409,
      /may still take writes/,
    ],
    ['without the CA key', () => source.descriptors.caKeys.clear(), confirmed, 409, /--new-ca/],
    [
      'of a deleted tenant without a new CA',
      () => {
        source.descriptors.caKeys.clear();
        source.descriptor.tombstones.push(tombstoneOf(source.tenant, new Date()));
      },
      confirmed,
      409,
      /^The CA key of "acme" was removed when the tenant was deleted\. With --new-ca/,
    ],
    ['without a complete backup', () => source.keys.clear(), confirmed, 409, /damaged or missing/],
    ['of an unknown tenant', () => source.descriptors.stored.clear(), confirmed, 404, /has no tenant "acme"/],
    ['to a time in the future', () => {}, { ...confirmed, to: '2031-01-01T00:00:00Z' }, 409, /in the future/],
    [
      'if AWS denies access',
      () =>
        Object.assign(source.descriptors, {
          get: () => Promise.reject(new ControlPlaneError('access-denied', 'no')),
        }),
      confirmed,
      409,
      /its KMS key must admit this account/,
    ],
  ])('is refused %s', async (_what, prepare, body, status, detail) => {
    prepare();
    const answer = await world.send('POST', path, body);
    expect([answer.status, answer.body.detail]).toEqual([status, expect.stringMatching(detail)]);
    expect(await world.store.get('acme')).toBeUndefined();
  });

  test('never replaces a tenant of the same name', async () => {
    await world.send('PUT', '/v1/tenants/acme', {});
    const before = await record();
    expect([(await world.send('POST', path, confirmed)).status, await record()]).toEqual([409, before]);
  });
});

describe('permission', () => {
  test('a bucket that the deployment does not name is not read', async () => {
    const { status, body } = await world.send(
      'POST',
      '/v1/sources/other-bucket/tenants/acme/restore',
      confirmed,
    );
    expect([status, body.detail]).toEqual([
      404,
      expect.stringContaining('restoreSources=old-backups,other-bucket'),
    ]);
  });

  test.each([
    ['POST', path, confirmed, 202],
    ['GET', `/v1/sources/${bucket}/tenants`, undefined, 200],
    ['POST', '/v1/rebuild/acme', {}, 404],
    ['GET', '/v1/rebuild', undefined, 200],
  ])(
    '%s %s requires the admin scope, even for the owner of the name',
    async (method, where, body, allowed) => {
      const authority = {
        kind: 'jwt',
        tenantsClaim: 'tenants',
        adminScope: 'admin',
        livesScope: 'lives',
        roleScopePrefix: 'n/',
        usersClaim: 'users',
      } as const;
      world = createWorld({ restoreSources: [bucket], sourceOf: () => source, authority });
      world.advance(3_600_000);
      const as = (scope: string) => {
        const claims = { iss: 'https://login', sub: 'paula', tenants: 'acme', scope };
        return world.send(method, where, body, {
          env: { event: { requestContext: { requestId: 'r', authorizer: { jwt: { claims } } } } },
        });
      };
      expect([(await as('n/owner lives')).status, await world.store.get('acme')]).toEqual([403, undefined]);
      expect((await as('admin')).status).toBe(allowed);
    },
  );
});
