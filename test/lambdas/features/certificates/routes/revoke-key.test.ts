import { X509Certificate } from 'node:crypto';
import { beforeEach, expect, test, vi } from 'vitest';
import {
  withRevoked,
  withRevokedOf,
} from '../../../../../lambdas/features/2-records/certificates/revoked.ts';
import { maxRevoked, type Pki } from '../../../../../lambdas/model/record/certificates.ts';
import { createWorld, type World } from '../../../api/world.ts';

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme', {});
  await world.finishCreation('acme');
});
const path = '/v1/tenants/acme/credentials';
const renewal = `${path}/users/app/certificate`;
const newKey = async () => (await world.deps.pki.createClientKey('app')).csr;
const revoke = (body: unknown) => world.send('POST', `${path}/withdraw`, body);
const pki = async () => (await world.store.get('acme'))!.pki!;
const revoked = async () => Object.keys((await pki()).revoked?.certificates ?? {}).sort();
const serialsOf = (...issued: { serialNumber: string }[]) =>
  issued.map(({ serialNumber }) => serialNumber).sort();

async function issue(body: object, route = path) {
  const certificate: string = (await world.send('POST', route, body)).body.certificate;
  return { certificate, serialNumber: new X509Certificate(certificate).serialNumber.toLowerCase() };
}

test.each(['certificate', 'serialNumber', 'user'] as const)(
  'a revocation by %s covers all certificates of the key, and no others',
  async (field) => {
    const csr = await newKey();
    const first = await issue({ user: 'app', csr });
    const renewed = await issue({ csr, renews: first.serialNumber }, renewal);
    const asOther = await issue({ user: 'other', csr, shareable: true });
    await issue({ user: 'other' });
    const { body } = await revoke({ [field]: { ...renewed, user: 'app' }[field] });
    expect(await revoked()).toEqual(serialsOf(first, renewed, asOther));
    expect(serialsOf(...body.certificates)).toEqual(await revoked());
  },
);

test('the file of an expired certificate revokes the later ones of its key', async () => {
  const csr = await newKey();
  const { certificate } = await issue({ user: 'app', csr });
  world.advance(2 * 86_400_000);
  const current = await issue({ user: 'app', csr });
  await revoke({ certificate });
  expect(await revoked()).toEqual(serialsOf(current));
});

test('a revoked key is not signed again, even after its certificates have expired', async () => {
  const csr = await newKey();
  await revoke({ serialNumber: (await issue({ user: 'app', csr })).serialNumber });
  for (const days of [0, 400]) {
    world.advance(days * 86_400_000);
    const answers = [
      await world.send('POST', path, { user: 'other', csr }),
      await world.send('POST', path, { user: 'app', csr, shareable: true }),
      await world.send('POST', renewal, { csr }),
    ];
    expect(answers.map(({ body }) => body.code)).toEqual(Array(3).fill('key-revoked'));
  }
  expect((await world.send('GET', path)).body.total).toBe(0);
  expect((await world.send('POST', renewal, { csr: await newKey() })).status).toBe(200);
});

test('a certificate is withheld if its key is revoked while it is issued', async () => {
  const csr = await newKey();
  const { serialNumber } = await issue({ user: 'app', csr });
  vi.spyOn(world.store, 'putClient').mockImplementationOnce(async (client) => {
    await revoke({ serialNumber });
    await world.store.putClient(client);
  });
  expect((await world.send('POST', renewal, { csr })).body.code).toBe('key-revoked');
});

test('a certificate that is issued while its key is being revoked is revoked too', async () => {
  const csr = await newKey();
  const issued = [await issue({ user: 'app', csr })];
  vi.spyOn(world.store, 'listClients').mockImplementationOnce(async (tenantId) => {
    const before = await world.store.listClients(tenantId);
    issued.push(await issue({ csr }, renewal));
    return before;
  });
  expect((await revoke({ serialNumber: issued[0]!.serialNumber })).status).toBe(202);
  expect([issued.length, await revoked()]).toEqual([2, serialsOf(...issued)]);
});

test("a renewer's certificates from before keys were recorded are revoked together, but not its next key", async () => {
  const csr = await newKey();
  const old = await issue({ csr }, renewal);
  await issue({ csr: await newKey() }, renewal);
  for (const { keyHash: _, ...client } of await world.store.listClients('acme'))
    await world.store.putClient(client);
  const current = await issue({ csr, renews: old.serialNumber }, renewal);
  await revoke({ serialNumber: old.serialNumber });
  await issue({ csr: await newKey(), renews: current.serialNumber }, renewal);
  await revoke({ serialNumber: old.serialNumber });
  expect(await revoked()).toEqual(serialsOf(old, current));
});

test('merged records keep the revoked keys of both, up to the limit', async () => {
  const [now, empty] = [world.deps.clock.now(), await pki()];
  const keyOf = (index: number) => index.toString(16).padStart(32, '0');
  const expired = (index: number) => ({
    serialNumber: '1',
    keyHash: keyOf(index),
    notAfter: new Date(index).toISOString(),
  });
  const full = withRevoked(
    empty,
    Array.from({ length: maxRevoked }, (_, index) => expired(index)),
    now,
  ) as Pki;
  const merged = withRevokedOf(withRevoked(empty, [expired(maxRevoked)], now) as Pki, full, now);
  expect(Object.keys(merged.revoked!.keys!).sort()).toEqual(
    Array.from({ length: maxRevoked }, (_, index) => keyOf(index + 1)),
  );
  expect(withRevokedOf(merged, full, now)).toBe(merged);
});
