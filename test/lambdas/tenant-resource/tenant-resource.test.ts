import { createPrivateKey, X509Certificate } from 'node:crypto';
import { beforeEach, describe, expect, test } from 'vitest';
import { ApiRefusal } from '../../../lambdas/adapters/tenant-api-client.ts';
import { withAdjustedSpec } from '../../../lambdas/features/1-cluster/operations/adjustments.ts';
import { signed } from '../api/world.ts';
import { createResourceWorld, type ResourceWorld, secretArn } from './world.ts';

let world: ResourceWorld;
beforeEach(() => {
  world = createResourceWorld();
  world.whileWaiting(() => world.settle('acme'));
});

const stored = () => JSON.parse(world.secrets.get(secretArn)!);
const puts = () => world.calls.filter((call) => call.startsWith('PUT'));
const spec = async () => (await world.store.get('acme'))?.spec;

describe('create', () => {
  test('creates the tenant, waits until it is available, and returns its endpoints', async () => {
    const answer = await world.create({
      Spec: { members: '3', version: '3.6', deletionProtection: 'false' },
    });
    expect(answer).toMatchObject({
      Status: 'SUCCESS',
      PhysicalResourceId: 'acme',
      Data: {
        Endpoints: 'https://acme.etcd-nanny.internal:2379',
        DnsEndpoint: 'https://acme.etcd-nanny.internal:2379',
        DnsName: 'acme.etcd-nanny.internal',
        ClusterId: 'c1c1',
        SecretArn: secretArn,
      },
    });
    expect(await spec()).toMatchObject({ members: 3, version: '3.6.18' });
  });

  test('puts working credentials into the secret, and the key nowhere else', async () => {
    await world.create();
    const { privateKey, certificate, caBundle, user, notAfter } = stored();
    const leaf = new X509Certificate(certificate);
    expect(leaf.checkPrivateKey(createPrivateKey(privateKey))).toBe(true);
    expect(leaf.verify(new X509Certificate(caBundle).publicKey)).toBe(true);
    expect([user, leaf.subject.includes('CN=root')]).toEqual(['root', true]);
    expect(Date.parse(notAfter) - world.deps.clock.now().getTime()).toBeGreaterThan(89 * 86_400_000);
    const told = [...world.lines, ...world.calls].join('\n');
    expect(told).not.toContain('PRIVATE KEY');
    expect(told).not.toContain(privateKey.split('\n')[1]);
  });

  test('refuses a tenant that another caller created, and its rollback leaves that one alone', async () => {
    await world.send('PUT', '/v1/tenants/acme', {});
    await world.finishCreation('acme');
    const answer = await world.create();
    expect(answer).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'refused:acme' });
    expect(answer?.Reason).toMatch(/already exists, and this resource did not create it.*adopt: true/);
    expect(await world.remove({}, answer!.PhysicalResourceId)).toMatchObject({ Status: 'SUCCESS' });
    expect((await world.store.get('acme'))?.status.phase).toBe('available');
  });

  test.each([
    ['a user who is called like the role', 'arn:aws:iam::111122223333:user/app-acme-role'],
    ['a role with that name in its path', 'arn:aws:sts::111122223333:assumed-role/other/app-acme-role'],
    ['the subject of a token', 'https://login.example.com#u:assumed-role/app-acme-role/x'],
  ])('does not claim a tenant that %s created at the same moment', async (_what, creator) => {
    let made = false;
    world.whileWaiting(() => world.settle('acme'));
    world.beforeCall(async (call) => {
      if (made || !call.startsWith('GET')) return;
      made = true;
      await world.send('PUT', '/v1/tenants/acme', {}, { env: signed(creator) });
    });
    expect(await world.create()).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'refused:acme' });
  });

  test('with adopt takes over a tenant that another caller made, and changes it to what the template says', async () => {
    await world.send('PUT', '/v1/tenants/acme', {});
    await world.finishCreation('acme');
    const answer = await world.create({ Adopt: 'true', Spec: { members: '5' } });
    expect(answer).toMatchObject({ Status: 'SUCCESS', PhysicalResourceId: 'acme' });
    expect((await spec())?.members).toBe(5);
  });

  test('refuses a tenant of another resource of the same stack, because deleting that resource would delete the tenant', async () => {
    await world.create();
    world.advance(3_600_000);
    expect(await world.create()).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'refused:acme' });
  });

  test('with adopt takes over a tenant that an earlier stack has left, and does not delete it if the create then fails', async () => {
    await world.create();
    world.advance(3_600_000);
    expect(await world.create({ Adopt: 'true' })).toMatchObject({
      Status: 'SUCCESS',
      PhysicalResourceId: 'acme',
    });
    const failed = await world.create({ Adopt: 'true', Spec: { version: '9.9' } });
    expect(failed).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'refused:acme' });
  });

  test("reports the API's error for an invalid spec", async () => {
    const answer = await world.create({ Spec: { version: '9.9' } });
    expect(answer).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'refused:acme' });
    expect(answer?.Reason).toContain('no version of etcd 9.9 is offered here');
  });

  test('fails after its time limit with what it waited for, and the rollback deletes the unfinished tenant', async () => {
    world.whileWaiting(async () => {});
    const answer = await world.create({ TimeoutMinutes: '10' });
    expect(answer).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'acme' });
    expect(answer?.Reason).toMatch(/not ready within 10 minutes: its create is in progress/);
    world.whileWaiting(() => world.settle('acme'));
    expect(await world.remove()).toMatchObject({ Status: 'SUCCESS' });
    expect(await world.store.get('acme')).toBeUndefined();
  });

  test('waits for a tenant of the same name that is still being deleted', async () => {
    await world.create();
    await world.send('DELETE', '/v1/tenants/acme?finalBackup=false');
    expect(await world.create()).toMatchObject({ Status: 'SUCCESS', PhysicalResourceId: 'acme' });
  });

  test('continues in another invocation when the current one is about to time out', async () => {
    let left = 900_000;
    world = createResourceWorld({ remainingMs: () => left });
    world.whileWaiting(async () => {
      left -= 20_000;
    });
    expect(await world.create()).toBeUndefined();
    expect(world.continued).toHaveLength(1);
    left = 900_000;
    await world.settle('acme');
    expect(await world.invoke(world.continued[0])).toMatchObject({ Status: 'SUCCESS' });
    expect(puts()).toHaveLength(2);
  });
});

describe('update', () => {
  beforeEach(async () => {
    await world.create({ Spec: { members: '3', unreachableSeconds: '40' } });
    world.calls.length = 0;
  });

  test('scales and waits for it; the credentials stay as they are', async () => {
    const before = world.secrets.get(secretArn);
    const answer = await world.update({ Spec: { members: '5' } }, { Spec: { members: '3' } });
    expect(answer).toMatchObject({ Status: 'SUCCESS', PhysicalResourceId: 'acme' });
    expect((await spec())?.members).toBe(5);
    expect(world.secrets.get(secretArn)).toBe(before);
  });

  test('a field that the template no longer states goes back to its default, others stay as they are', async () => {
    await world.send('PATCH', '/v1/tenants/acme', { spec: { zoneOutageHoldMinutes: 7 } });
    await world.update({ Spec: { members: '3' } }, { Spec: { members: '3', unreachableSeconds: '40' } });
    expect(await spec()).toMatchObject({ unreachableSeconds: 20, zoneOutageHoldMinutes: 7 });
  });

  test('sends a new version alone, after all other changes', async () => {
    const answer = await world.update({ Spec: { members: '5', version: '3.7' } });
    expect(answer).toMatchObject({ Status: 'SUCCESS' });
    expect(await spec()).toMatchObject({ members: 5, version: '3.7.5' });
  });

  test('fails with the reason of the operation', async () => {
    world.whileWaiting(async () => {
      const { operation, ...rest } = (await world.store.get('acme'))!;
      if (!operation) return;
      await world.end('acme', operation.operationId, 'failed', 'no task could be launched');
      await world.store.save({ ...rest, recordVersion: rest.recordVersion + 1 }, rest.recordVersion);
    });
    const answer = await world.update({ Spec: { members: '5' } });
    expect(answer).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'acme' });
    expect(answer?.Reason).toContain('The scale of tenant "acme" failed: no task could be launched');
  });

  test('the rollback undoes a change that is still in progress', async () => {
    world.whileWaiting(async () => {});
    const failed = await world.update(
      { Spec: { members: '5' }, TimeoutMinutes: '1' },
      { Spec: { members: '3' } },
    );
    expect(failed?.Reason).toMatch(/not ready within 1 minutes: its scale is in progress/);
    world.whileWaiting(() => world.settle('acme'));
    const back = await world.update({ Spec: { members: '3' } }, { Spec: { members: '5' } });
    expect(back).toMatchObject({ Status: 'SUCCESS' });
    expect((await spec())?.members).toBe(3);
  });

  test('waits for an operation that another caller has begun, and then makes its own change', async () => {
    await world.send('PATCH', '/v1/tenants/acme', { spec: { version: '3.7' } });
    expect(await world.update({ Spec: { members: '5' } })).toMatchObject({ Status: 'SUCCESS' });
    expect(await spec()).toMatchObject({ members: 5, version: '3.7.5' });
  });

  test('neither waits for a resize of another caller nor lowers a raised quota', async () => {
    await world.write('acme', (tenant) => withAdjustedSpec(tenant, { quotaMiB: 3000 }, 'repair'));
    await world.send('PATCH', '/v1/tenants/acme', { spec: { size: 'large' } });
    world.whileWaiting(async () => {});
    const answer = await world.update({ Spec: { quotaMiB: '2048', recovery: 'approve' } });
    expect(answer).toMatchObject({ Status: 'SUCCESS' });
    expect(await spec()).toMatchObject({ quotaMiB: 3000, recovery: 'approve' });
  });

  test('takes the word that clears a field', async () => {
    await world.send('PATCH', '/v1/tenants/acme', { spec: { autoscale: 'small..large' } });
    expect(await world.update({ Spec: { autoscale: 'off' } })).toMatchObject({ Status: 'SUCCESS' });
    expect(await spec()).not.toHaveProperty('autoscale');
  });

  test('does not block a deployment for days until a maintenance window opens', async () => {
    world.whileWaiting(async () => {});
    const maintenanceWindow = { days: ['wed'], start: '03:30', minutes: '60' };
    const answer = await world.update({ Spec: { size: 'large', maintenanceWindow } });
    expect(answer).toMatchObject({ Status: 'SUCCESS' });
    expect(world.lines.join()).toContain('waits for the maintenance window at 2026-11-25T03:30');
    expect((await world.store.get('acme'))?.deferred).toMatchObject([{ kind: 'resize' }]);
  });

  test('does not wait for a rotation of certificates that another caller asked for and that waits for the window', async () => {
    const maintenanceWindow = { days: ['wed'], start: '03:30', minutes: 60 };
    await world.send('PATCH', '/v1/tenants/acme', { spec: { maintenanceWindow } });
    await world.send('POST', '/v1/tenants/acme/ca/rotate', {});
    expect((await world.store.get('acme'))?.deferred).toMatchObject([{ kind: 'rotate-ca' }]);
    world.whileWaiting(async () => {});
    const answer = await world.update({ Spec: { unreachableSeconds: '40' } });
    expect(answer).toMatchObject({ Status: 'SUCCESS' });
    expect(world.lines.join()).toContain('its rotate-ca waits for the maintenance window');
  });

  test('never creates an empty cluster if the tenant was deleted by other means', async () => {
    await world.send('DELETE', '/v1/tenants/acme?finalBackup=false');
    await world.settle('acme');
    const answer = await world.update({ Spec: { members: '5' } });
    expect(answer).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'acme' });
    expect(answer?.Reason).toContain('is gone: it was deleted, but not by this stack');
  });
});

describe('another name', () => {
  beforeEach(async () => {
    await world.create();
    world.whileWaiting(async () => {
      await world.settle('acme');
      await world.settle('beta');
    });
  });

  test('creates the new tenant with credentials of its own and leaves the old one to the Delete that follows', async () => {
    const answer = await world.update({ TenantId: 'beta' });
    expect(answer).toMatchObject({ Status: 'SUCCESS', PhysicalResourceId: 'beta' });
    expect(stored().tenantId).toBe('beta');
    expect(await world.store.get('acme')).toBeDefined();
    expect(await world.remove({}, 'acme')).toMatchObject({ Status: 'SUCCESS' });
    expect(await world.store.get('acme')).toBeUndefined();
    expect(await world.store.get('beta')).toBeDefined();
  });

  test('the rollback puts the credentials of the old tenant back into the secret', async () => {
    await world.update({ TenantId: 'beta' });
    const back = await world.update({}, { TenantId: 'beta' }, 'beta');
    expect(back).toMatchObject({ Status: 'SUCCESS', PhysicalResourceId: 'acme' });
    expect(stored().tenantId).toBe('acme');
  });

  test('if the new tenant does not become available, it is deleted and the resource keeps the old one', async () => {
    world.whileWaiting(async () => {});
    const answer = await world.update({ TenantId: 'beta', TimeoutMinutes: '5' });
    expect(answer).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'acme' });
    expect((await world.store.get('beta'))?.status.phase).toBe('deleting');
    expect((await world.store.get('acme'))?.status.phase).toBe('available');
  });
});

describe('delete', () => {
  test('waits until the tenant is gone, with a final backup unless refused', async () => {
    await world.create();
    expect(await world.remove()).toMatchObject({ Status: 'SUCCESS', PhysicalResourceId: 'acme' });
    expect(world.calls).toContainEqual(
      expect.stringMatching(/^DELETE \/v1\/tenants\/acme\?finalBackup=true&ifId=\w{26}$/),
    );
    expect(await world.remove()).toMatchObject({ Status: 'SUCCESS' });
    await world.create();
    await world.remove({ FinalBackup: 'false' });
    expect(world.calls).toContainEqual(expect.stringMatching(/^DELETE .*finalBackup=false/));
  });

  test('respects deletion protection and says how to lift it', async () => {
    await world.create({ Spec: { deletionProtection: 'true' } });
    const answer = await world.remove();
    expect(answer).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'acme' });
    expect(answer?.Reason).toMatch(/has deletion protection.*deletionProtection: false first/);
    expect((await world.store.get('acme'))?.status.phase).toBe('available');
  });

  test('deletion protection does not block the rollback of a tenant that was never available', async () => {
    world.whileWaiting(async () => {});
    await world.create({ Spec: { deletionProtection: 'true' }, TimeoutMinutes: '5' });
    world.whileWaiting(() => world.settle('acme'));
    expect(await world.remove()).toMatchObject({ Status: 'SUCCESS' });
  });
});

describe('when the tenant is gone and another team has created one with the same name', () => {
  const renew = () =>
    world.invoke({ Renew: { TenantId: 'acme', SecretArn: secretArn, User: 'root', CredentialsDays: '90' } });
  const changes = () => world.calls.filter((call) => !call.startsWith('GET'));

  async function madeAnew(): Promise<void> {
    const { recordVersion } = (await world.store.get('acme'))!;
    await world.store.remove('acme', recordVersion);
    world.advance(60_000);
    await world.send('PUT', '/v1/tenants/acme', {});
    await world.finishCreation('acme');
    world.calls.length = 0;
  }

  describe.each([
    ['of this release', (text: string) => text],
    [
      'of an older release, without an id',
      (text: string) => JSON.stringify({ ...JSON.parse(text), id: undefined }),
    ],
  ])('with a secret %s', (_what, as) => {
    let secret: string;
    beforeEach(async () => {
      await world.create();
      secret = as(world.secrets.get(secretArn)!);
      world.secrets.set(secretArn, secret);
      await madeAnew();
    });

    test('the stack gets no credentials of the new tenant', async () => {
      world.advance(80 * 86_400_000);
      await renew();
      expect([changes(), world.secrets.get(secretArn)]).toEqual([[], secret]);
      expect(world.lines.join()).toContain('another tenant has the name');
    });

    test('an update of the stack fails and changes nothing', async () => {
      const answer = await world.update({ Adopt: 'true', Spec: { members: '5' } });
      expect(answer).toMatchObject({ Status: 'FAILED', PhysicalResourceId: 'acme' });
      expect(answer?.Reason).toMatch(/another tenant has the name now/);
      expect([changes(), world.secrets.get(secretArn)]).toEqual([[], secret]);
    });

    test('a deletion of the stack succeeds and deletes nothing', async () => {
      expect(await world.remove()).toMatchObject({ Status: 'SUCCESS' });
      expect([changes(), (await world.store.get('acme'))?.status.phase]).toEqual([[], 'available']);
    });
  });

  test('the deletion of the stack leaves the new tenant alone, even if it appears while the deletion runs', async () => {
    await world.create();
    let times = 0;
    world.whileWaiting(async () => {
      times += 1;
      if (times === 1) await madeAnew();
    });
    expect(await world.remove()).toMatchObject({ Status: 'SUCCESS' });
    expect([changes(), (await world.store.get('acme'))?.status.phase]).toEqual([[], 'available']);
  });

  test('the deletion of the stack leaves the new tenant alone, even if it appears just before the DELETE', async () => {
    await world.create();
    world.beforeCall(async (call) => {
      if (!call.startsWith('DELETE')) return;
      world.beforeCall(async () => {});
      await madeAnew();
    });
    expect(await world.remove()).toMatchObject({ Status: 'SUCCESS' });
    expect((await world.store.get('acme'))?.status.phase).toBe('available');
  });

  test('a tenant of unknown origin is left alone until the stack adopts it', async () => {
    await world.send('PUT', '/v1/tenants/acme', {});
    await world.finishCreation('acme');
    await renew();
    expect(world.secrets.get(secretArn)).toBeUndefined();
    expect((await world.remove())?.Reason).toMatch(/It is not certain that/);
    expect(await world.update({ Adopt: 'true' })).toMatchObject({ Status: 'SUCCESS' });
    expect(await world.remove()).toMatchObject({ Status: 'SUCCESS' });
    expect(await world.store.get('acme')).toBeUndefined();
  });
});

test('a tenant that was restored from the deleted one, under its name, belongs to the stack again', async () => {
  await world.create();
  const { id } = (await world.store.get('acme'))!;
  const { recordVersion } = (await world.store.get('acme'))!;
  await world.store.remove('acme', recordVersion);
  world.advance(60_000);
  await world.send('PUT', '/v1/tenants/acme', {});
  await world.finishCreation('acme');
  await world.write('acme', (tenant) => ({ ...tenant, continues: { from: 1, id } }));
  expect(await world.update({ Spec: { members: '5' } })).toMatchObject({ Status: 'SUCCESS' });
  expect(stored().id).toBe((await world.store.get('acme'))?.id);
});

describe('renewal', () => {
  const renew = () =>
    world.invoke({ Renew: { TenantId: 'acme', SecretArn: secretArn, User: 'root', CredentialsDays: '90' } });
  const day = 86_400_000;

  test('replaces credentials after two thirds of their lifetime, not before', async () => {
    await world.create();
    const first = stored().certificate;
    world.advance(59 * day);
    await renew();
    expect(stored().certificate).toBe(first);
    world.advance(2 * day);
    await renew();
    expect(stored().certificate).not.toBe(first);
    expect(world.lines.join()).not.toContain('PRIVATE KEY');
  });

  test('keeps the password of credentials without a common name', async () => {
    const nameless = { User: 'ha', CommonName: 'false' };
    await world.create(nameless);
    const first = stored();
    expect(new X509Certificate(first.certificate).subject).toBe('O=etcd-nanny\nOU=tenant-client');
    expect(first.password).toMatch(/^password-/);
    world.advance(61 * day);
    const credentials = { TenantId: 'acme', SecretArn: secretArn, CredentialsDays: '90', ...nameless };
    await world.invoke({ Renew: credentials });
    expect(stored().certificate).not.toBe(first.certificate);
    expect(stored().password).toBe(first.password);
    expect(world.lines.join()).not.toContain(first.password);

    await world.update({ User: 'ha' }, nameless);
    expect(new X509Certificate(stored().certificate).subject).toMatch(/CN=ha$/);
    expect(stored().password).toBeUndefined();
  });

  test('replaces a revoked certificate within a day, and no other', async () => {
    await world.create();
    const first = stored().certificate;
    const withdraw = (body: object) => world.send('POST', '/v1/tenants/acme/credentials/withdraw', body);
    await world.send('POST', '/v1/tenants/acme/credentials', { user: 'alice' });
    expect((await withdraw({ user: 'alice' })).status).toBe(202);
    await renew();
    expect(stored().certificate).toBe(first);
    await world.write('acme', ({ operation: _, ...tenant }) => tenant);
    expect((await withdraw({ certificate: first })).status).toBe(202);
    await renew();
    const second = stored().certificate;
    expect(second).not.toBe(first);
    expect(world.lines.join()).toContain('because their certificate was revoked');
    await renew();
    expect(stored().certificate).toBe(second);
  });

  test('keeps the credentials if it may not list the certificates yet', async () => {
    await world.create();
    const first = stored().certificate;
    world.beforeCall(async (call) => {
      if (call === 'GET /v1/tenants/acme/credentials') throw new ApiRefusal('forbidden', 'Forbidden');
    });
    await renew();
    expect([stored().certificate, world.calls.at(-1)]).toEqual([first, 'GET /v1/tenants/acme/credentials']);
  });

  test('replaces credentials within a day after a CA rotation', async () => {
    await world.create();
    const first = stored();
    const ca = await world.deps.pki.createAuthority('acme');
    await world.write('acme', (tenant) => ({
      ...tenant,
      pki: { ...tenant.pki!, caBundle: `${tenant.pki!.caBundle}${ca.certificate}` },
    }));
    await renew();
    expect(stored().caBundle).toContain(ca.certificate);
    expect(stored().certificate).not.toBe(first.certificate);
  });

  test('does not fail while there is no tenant', async () => {
    await renew();
    expect(world.lines.join()).toContain('no credentials renewed');
  });
});
