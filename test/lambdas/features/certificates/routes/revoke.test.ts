import { X509Certificate } from 'node:crypto';
import { beforeEach, describe, expect, test } from 'vitest';
import { maxRevoked } from '../../../../../lambdas/model/record/certificates.ts';
import { createLeafKeys } from '../../../../../node-image/src/pki/csr.ts';
import { createWorld, type World } from '../../../api/world.ts';

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme', {});
  await world.finishCreation('acme');
});
const path = '/v1/tenants/acme/credentials';
const issue = async (user: string, more = {}) =>
  (await world.send('POST', path, { user, ...more })).body.certificate as string;
const serialOf = (pem: string) => new X509Certificate(pem).serialNumber.toLowerCase();
const withdraw = (body: unknown) => world.send('POST', `${path}/withdraw`, body);
const pki = async () => (await world.store.get('acme'))!.pki!;
const refused = async () => Object.keys((await pki()).revoked?.certificates ?? {}).sort();

describe('client certificates', () => {
  test('are listed with their users, without the certificates themselves', async () => {
    const alice = await issue('alice');
    await world.send('POST', path, { user: 'ha', commonName: false });
    await withdraw({ serialNumber: serialOf(alice) });
    const { status, body, text } = await world.send('GET', path);
    expect([status, body.total]).toEqual([200, 2]);
    const users = body.certificates.map(({ user, withdrawn }: Record<string, unknown>) => [user, withdrawn]);
    expect(users.sort()).toEqual([
      ['alice', true],
      ['ha', false],
    ]);
    expect(text).not.toContain('BEGIN');
    world.advance(25 * 3_600_000);
    expect((await world.send('GET', path)).body).toEqual({ certificates: [], total: 0 });
  });

  test('of a deleted tenant with the same name are not listed', async () => {
    await issue('alice');
    await world.write('acme', (tenant) => ({ ...tenant, id: '01K00000000000000000000000' }));
    expect((await world.send('GET', path)).body.total).toBe(0);
  });
});

describe('revoking', () => {
  test('by serial number notifies the members immediately, and starts an operation that closes open connections', async () => {
    const [alice, bob] = [await issue('alice'), await issue('bob')];
    const serialNumber = serialOf(alice);
    const { status, body } = await withdraw({ serialNumber, reason: 'the laptop was stolen' });
    expect(status).toBe(202);
    expect(body.operation).toMatchObject({
      kind: 'withdraw',
      message: `Client certificate ${serialNumber} of user "alice" revoked: the laptop was stolen`,
    });
    expect(body.certificates).toEqual([
      { serialNumber, user: 'alice', notAfter: new X509Certificate(alice).validToDate.toISOString() },
    ]);
    expect(await refused()).toEqual([serialNumber]);
    expect(world.dispatcher.sent.map(({ controller }) => controller)).toEqual(
      expect.arrayContaining(['sweep', 'patch']),
    );

    const first = (await pki()).revoked!.number;
    const again = await withdraw({ serialNumber });
    expect([again.status, again.body.operation.operationId]).toEqual([200, body.operation.operationId]);
    const more = await withdraw({ serialNumber: serialOf(bob) });
    expect([more.status, more.body.operation.operationId]).toEqual([202, body.operation.operationId]);
    expect((await pki()).revoked?.number).toBe(first + 1);
  });

  test('by file also works for a certificate that was issued before the control plane kept a list', async () => {
    const { pki: x509, keyVault } = world.deps;
    const { caBundle: certificate, caKey } = await pki();
    const key = await keyVault.decrypt('acme', 'ca', caKey);
    const { csr } = await x509.createClientKey('old');
    const old = await x509.signClient({ certificate, key }, 'old', csr, 86_400);
    const { status, body } = await withdraw({ certificate: old.certificate });
    expect([status, body.certificates[0].user]).toEqual([202, 'old']);
    const shareable = await issue('kube', { shareable: true });
    expect((await withdraw({ certificate: shareable })).status).toBe(202);
    expect(await refused()).toEqual([old.serialNumber, serialOf(shareable)].sort());
  });

  test('by user revokes all certificates of that user, and no others', async () => {
    const mine = [await issue('alice'), await issue('alice', { ttlSeconds: 7200 })];
    await issue('bob');
    const { status, body } = await withdraw({ user: 'alice' });
    expect([status, body.unlistedUntil]).toEqual([202, null]);
    expect(await refused()).toEqual(mine.map(serialOf).sort());
  });

  test('by user says if the user has a certificate that is not on the list', async () => {
    const until = '2026-12-22T12:00:00.000Z';
    const count = () =>
      world.write('acme', (tenant) => ({ ...tenant, pki: { ...tenant.pki!, clients: { alice: until } } }));
    await count();
    const none = await withdraw({ user: 'alice' });
    expect([none.status, none.body.detail]).toEqual([
      404,
      expect.stringMatching(/by its file.*rotate-ca acme/),
    ]);
    await issue('alice');
    await count();
    const { status, body } = await withdraw({ user: 'alice' });
    expect([status, body.unlistedUntil]).toEqual([202, until]);
  });

  test('is refused for certificates of members and of other tenants, and for unknown serial numbers', async () => {
    const { pki: x509, keyVault } = world.deps;
    const { caBundle, caKey } = await pki();
    const key = await keyVault.decrypt('acme', 'ca', caKey);
    const identity = { tenantId: 'acme', memberName: 'maaaaaaaa', ip: '10.0.0.7', dnsName: 'acme.internal' };
    const { csrs } = createLeafKeys('maaaaaaaa');
    const leaves = await x509.signMemberLeaves({ certificate: caBundle, key }, identity, csrs, caBundle);
    for (const role of ['peer', 'server', 'admin', 'client'] as const) {
      const { status, body } = await withdraw({ certificate: leaves[role] });
      expect([status, body.problems[0].message]).toEqual([400, 'is not a client certificate']);
      expect((await withdraw({ serialNumber: serialOf(leaves[role]) })).status).toBe(404);
    }
    await world.send('PUT', '/v1/tenants/other', {});
    await world.finishCreation('other');
    const { body: others } = await world.send('POST', '/v1/tenants/other/credentials', { user: 'alice' });
    expect((await withdraw({ certificate: others.certificate })).status).toBe(400);
    expect((await withdraw({ serialNumber: serialOf(others.certificate) })).status).toBe(404);
    expect((await withdraw({ user: 'nobody' })).status).toBe(404);
    for (const wrong of [
      {},
      { user: 'a', serialNumber: '5f' },
      { serialNumber: 'xyz' },
      { certificate: 'x' },
    ]) {
      expect((await withdraw(wrong)).status).toBe(400);
    }
    expect(await refused()).toEqual([]);
  });

  test('takes effect while another operation changes the cluster, and its own operation is deferred', async () => {
    const alice = await issue('alice');
    await world.send('PATCH', '/v1/tenants/acme', { spec: { members: 5 } });
    const { status, body } = await withdraw({ serialNumber: serialOf(alice) });
    expect([status, body.tenant.operation.kind]).toEqual([202, 'scale']);
    expect(body.tenant.aside.map(({ kind }: { kind: string }) => kind)).toEqual(['withdraw']);
    expect(await refused()).toEqual([serialOf(alice)]);
  });

  test('has a limit, and the answer says what to do beyond it', async () => {
    const alice = await issue('alice');
    const end = '2027-11-22T12:00:00.000Z';
    const many = Array.from({ length: maxRevoked }, (_, index) => [(index + 16).toString(16), end]);
    await world.write('acme', (tenant) => ({
      ...tenant,
      pki: { ...tenant.pki!, revoked: { number: 9, since: end, certificates: Object.fromEntries(many) } },
    }));
    const { status, body } = await withdraw({ serialNumber: serialOf(alice) });
    expect([status, body.detail]).toEqual([409, expect.stringContaining('--retire-old-now')]);
  });
});
