import { createPrivateKey, X509Certificate } from 'node:crypto';
import { beforeEach, describe, expect, test } from 'vitest';
import { createPki } from '../../../../../lambdas/adapters/pki/x509-pki.ts';
import type { Pki } from '../../../../../lambdas/model/record/certificates.ts';
import { createWorld, type World } from '../../../api/world.ts';

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme', {});
  await world.finishCreation('acme');
});
const issue = (body: unknown, headers?: Record<string, string>, tenant = 'acme') =>
  world.send('POST', `/v1/tenants/${tenant}/credentials`, body, headers ? { headers } : {});

describe('credentials', () => {
  test('with a CSR have a certificate for it, and no key', async () => {
    const { csr, key } = await createPki({ clock: { now: () => new Date() } }).createClientKey('x');
    const { status, body } = await issue({ user: 'alice', ttlSeconds: 7200, csr });
    expect(status).toBe(200);
    expect(Object.keys(body).sort()).toEqual(['caBundle', 'certificate', 'notAfter', 'user']);
    const certificate = new X509Certificate(body.certificate);
    expect(certificate.subject).toBe('O=etcd-nanny\nOU=tenant-client\nCN=alice');
    expect(certificate.checkPrivateKey(createPrivateKey(key))).toBe(true);
    expect(certificate.checkIssued(new X509Certificate(body.caBundle))).toBe(true);
    expect(body.notAfter).toBe('2026-11-22T14:00:00.000Z');
  });

  test.each([
    ['credentials', (csr: string) => ({ user: 'alice', csr })],
    ['credentials/accept', (certificate: string) => ({ issuedFor: 'acme', certificate })],
    ['pause', (reason: string) => ({ reason })],
  ])('a private key that was sent by mistake is refused with that reason: %s', async (route, bodyOf) => {
    const { csr, key } = await createPki({ clock: { now: () => new Date() } }).createClientKey('x');
    for (const text of [key, `${csr}\n${key}`, key.replace('PRIVATE', 'EC PRIVATE')]) {
      const {
        status,
        body,
        text: answer,
      } = await world.send('POST', `/v1/tenants/acme/${route}`, bodyOf(text));
      expect([status, body.detail]).toEqual([
        400,
        expect.stringMatching(/contains a private key.*generate a new one/),
      ]);
      expect(answer).not.toContain(key.split('\n')[1]);
    }
  });

  test('have no common name if the request says so, and the timeline records that', async () => {
    const { status, body } = await issue({ user: 'ha', commonName: false });
    expect({ status, user: body.user }).toEqual({ status: 200, user: 'ha' });
    expect(new X509Certificate(body.certificate).subject).toBe('O=etcd-nanny\nOU=tenant-client');
    const events = JSON.stringify(await world.store.listEvents('acme', { limit: 100 }));
    expect(events).toMatch(/issued for user \\"ha\\" \(without a common name\) until/);
  });

  test('are not issued for a reserved user, even without a common name', async () => {
    for (const user of ['etcd-peer', 'control-plane', 'etcd-nanny-admin', '']) {
      const { status, body } = await issue({ user, commonName: false });
      expect({ status, field: body.problems?.[0]?.field }).toEqual({ status: 400, field: 'user' });
    }
    expect((await issue({ commonName: false })).status).toBe(400);
    expect((await issue({ user: 'ha', commonName: 'no' })).status).toBe(400);
  });

  test('without a CSR have a key generated for the caller, and last a day', async () => {
    const { body } = await issue({ user: 'alice' });
    const certificate = new X509Certificate(body.certificate);
    expect(certificate.checkPrivateKey(createPrivateKey(body.privateKey))).toBe(true);
    expect(body.notAfter).toBe('2026-11-23T12:00:00.000Z');
  });

  test('a key is returned once and stored nowhere', async () => {
    const { body } = await issue({ user: 'alice' }, { 'idempotency-key': 'one' });
    const again = await issue({ user: 'alice' }, { 'idempotency-key': 'one' });
    expect(again.status).toBe(409);
    expect(again.body).toMatchObject({
      code: 'already-issued',
      detail: expect.stringMatching(/new Idempotency-Key/),
    });
    const kept = await world.store.getIdempotent('acme', 'one');
    expect(kept?.body).toBe('');
    const events = JSON.stringify(await world.store.listEvents('acme', { limit: 100 }));
    expect(events).toMatch(/issued for user \\"alice\\"/);
    expect(events).not.toContain(body.privateKey.split('\n')[1]);
  });

  test('with a CSR, the same Idempotency-Key answers the same certificate', async () => {
    const { csr } = await createPki({ clock: { now: () => new Date() } }).createClientKey('x');
    const first = await issue({ user: 'alice', csr }, { 'idempotency-key': 'one' });
    const again = await issue({ user: 'alice', csr }, { 'idempotency-key': 'one' });
    expect(again.status).toBe(200);
    expect(again.body).toEqual(first.body);
  });

  test('are not issued for a tenant that is being deleted', async () => {
    await world.send('DELETE', '/v1/tenants/acme');
    const answer = await issue({ user: 'alice' });
    expect(answer.status).toBe(409);
    expect(answer.body.code).toBe('deleting');
  });
});

describe('credentials for several tenants', () => {
  const accept = (body: unknown, tenant = 'events') =>
    world.send('POST', `/v1/tenants/${tenant}/credentials/accept`, body);
  beforeEach(async () => {
    await world.send('PUT', '/v1/tenants/events', {});
    await world.finishCreation('events');
  });

  test('are issued by one tenant and accepted by another, which notes their expiry and records that on its timeline', async () => {
    await world.write('events', (tenant) => ({
      ...tenant,
      pki: { ...tenant.pki!, clientsUntil: '2026-11-22T12:00:00.000Z' },
    }));
    const { body: issued } = await issue({ user: 'kube', ttlSeconds: 7200, shareable: true });
    const { status, body } = await accept({ issuedFor: 'acme', certificate: issued.certificate });
    expect(status).toBe(200);
    expect(body).toMatchObject({ user: 'kube', notAfter: '2026-11-22T14:00:00.000Z' });
    const { pki } = (await world.store.get('events'))!;
    expect(body.caBundle).toBe(pki!.caBundle);
    expect(pki!.clientsUntil).toBe('2026-11-22T14:00:00.000Z');
    const events = JSON.stringify(await world.store.listEvents('events', { limit: 100 }));
    expect(events).toMatch(/of user \\"kube\\", issued by tenant \\"acme\\", accepted until/);
  });

  test('a certificate that is not shareable is refused, with a remedy', async () => {
    const { body: issued } = await issue({ user: 'kube' });
    const { status, body } = await accept({ issuedFor: 'acme', certificate: issued.certificate });
    expect(status).toBe(400);
    expect(body.problems).toEqual([
      { field: 'certificate', message: expect.stringContaining('"shareable": true') },
    ]);
  });

  test('a CA from an older release has to be replaced first', async () => {
    const { pki } = world.deps;
    Object.assign(pki, { maySignIssuers: () => false });
    const { status, body } = await issue({ user: 'kube', shareable: true });
    expect(status).toBe(409);
    expect(body.detail).toContain('nanny cert rotate-ca acme --wait');
    expect((await issue({ user: 'kube' })).status).toBe(200);
  });
});

describe('while the certificate authority is replaced', () => {
  const pki = async () => (await world.store.get('acme'))!.pki!;
  const write = (change: Partial<Pki>) =>
    world.write('acme', (tenant) => ({ ...tenant, pki: { ...tenant.pki!, ...change } }));

  test('the record has the expiry of the last client certificate, rounded up to the hour', async () => {
    await write({ clientsUntil: '2026-11-22T12:00:00.000Z' });
    await issue({ user: 'alice', ttlSeconds: 7_000 });
    expect((await pki()).clientsUntil).toBe('2026-11-22T14:00:00.000Z');
    const { recordVersion } = (await world.store.get('acme'))!;
    await issue({ user: 'alice', ttlSeconds: 7_200 });
    expect((await world.store.get('acme'))!.recordVersion).toBe(recordVersion);
    await issue({ user: 'carol' });
    expect((await pki()).clientsUntil).toBe('2026-11-23T12:00:00.000Z');
  });

  test('the record has the last expiry for each user; of more than 50 users, for those whose certificates expire last', async () => {
    const users = Array.from({ length: 52 }, (_, index) => `user-${index}`);
    for (const [index, user] of users.entries()) await issue({ user, ttlSeconds: 3_600 * (index + 1) });
    await issue({ user: 'constructor', ttlSeconds: 3_600 * 60 });
    const clients = (await pki()).clients!;
    expect(Object.keys(clients).sort()).toEqual([...users.slice(3), 'constructor'].sort());
    expect(clients['user-3']).toBe('2026-11-22T16:00:00.000Z');
  });

  test('a record without the last expiry does not get one from a new certificate, because older ones may last longer', async () => {
    await issue({ user: 'alice' });
    expect((await pki()).clientsUntil).toBeUndefined();
  });

  test('new certificates are signed by the new CA, and the caBundle has both', async () => {
    const { createAuthority, fingerprint } = createPki({
      clock: { now: () => new Date('2026-11-22T12:00:00Z') },
    });
    const made = await createAuthority('acme');
    const { caBundle: old } = await pki();
    await write({
      caBundle: old + made.certificate,
      clientsUntil: '2026-12-01T00:00:00.000Z',
      rollover: {
        phase: 'grace',
        since: '2026-11-22T12:00:00.000Z',
        reason: 'r',
        immediately: false,
        old: fingerprint(old),
        next: fingerprint(made.certificate),
        until: '2026-12-01T00:00:00.000Z',
        authority: {
          certificate: made.certificate,
          caKey: await world.keyVault.encrypt('acme', 'ca', made.key),
          controlPlaneCertificate: 'x',
          controlPlaneKey: 'x',
          validFrom: made.validFrom,
          validUntil: made.validUntil,
          clientsUntil: made.validFrom,
        },
      },
    });
    const { body } = await issue({ user: 'alice' });
    const certificate = new X509Certificate(body.certificate);
    expect(certificate.verify(new X509Certificate(made.certificate).publicKey)).toBe(true);
    expect(body.caBundle).toBe(old + made.certificate);
    expect(await pki()).toMatchObject({
      clientsUntil: '2026-12-01T00:00:00.000Z',
      rollover: { authority: { clientsUntil: '2026-11-23T12:00:00.000Z' } },
    });
  });
});
