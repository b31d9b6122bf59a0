import { X509Certificate } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { judgeCertificates } from '../../../../cli/check/deployed/tenants.ts';
import { createClientCa } from '../../../../cli/credentials/create-client-ca.ts';
import { dayMs } from '../../../../contracts/lib/time-units.ts';
import type { TenantAlarms } from '../../../../lambdas/engine/ports/alarms.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { ensureAlarms } from '../../../../lambdas/features/5-oversight/monitoring/steps.ts';
import { type CliWorld, createWorldWithTenant } from '../../../cli/world.ts';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';

describe('the expiry of a client certificate', () => {
  let world: CliWorld;
  beforeEach(async () => {
    world = await createWorldWithTenant();
  });
  afterEach(() => world.close());

  const issue = (user: string, ttl: string, ...more: string[]) =>
    world.run(['cert', 'issue', 'acme', '--user', user, '--ttl', ttl, ...more]);
  const pass = (days: number) => world.api.advance(days * dayMs);
  const tenant = async () => (await world.run(['get', 'acme', '--json'])).json;
  const warned = async () => (await tenant()).expiring.map(({ user }: { user: string }) => user);
  const checked = async () => judgeCertificates([await tenant()], world.api.deps.clock.now());

  test.each([
    ['30d', 22, 23],
    ['365d', 334, 336],
  ])('of %s is announced in time, with the command that renews it', async (ttl, early, due) => {
    await issue('payroll', ttl, '--no-common-name');
    pass(early);
    expect([await warned(), (await checked()).level]).toEqual([[], 'ok']);
    pass(due - early);
    const renew = `nanny cert issue acme --user payroll --ttl ${ttl} --no-common-name`;
    expect((await world.run(['get', 'acme'])).out).toContain(renew);
    expect(await checked()).toMatchObject({ level: 'warning', remedy: expect.stringContaining(renew) });
    expect((await tenant()).nextSteps).toContainEqual(
      expect.objectContaining({ urgency: 'soon', command: expect.stringContaining(renew) }),
    );
  });

  test('is not announced for an hour or a day, and those do not hide a long-lived certificate', async () => {
    await issue('payroll', '30d');
    pass(29.5);
    for (const user of ['payroll', 'ci']) for (const ttl of ['1h', '24h']) await issue(user, ttl);
    pass(0.9);
    expect(await warned()).toEqual(['payroll']);
  });

  test('is announced for each certificate that no later one outlasts', async () => {
    await issue('payroll', '365d');
    pass(1);
    await issue('payroll', '30d');
    pass(25);
    expect(await warned()).toEqual(['payroll']);
    pass(320);
    expect(await warned()).toEqual(['payroll']);
  });

  test.each([
    ['cert issue acme --user payroll --ttl 30d'],
    ['cert revoke acme --user payroll --yes'],
    ['cert dismiss acme --user payroll'],
  ])('is no longer announced after "%s"', async (command) => {
    await issue('payroll', '30d');
    await issue('billing', '30d');
    pass(25);
    expect((await world.run(command.split(' '))).code).toBe(0);
    expect(await warned()).toEqual(['billing']);
    await issue('other', '30d');
    expect(await warned()).toEqual(['billing']);
  });

  test('is announced again if the renewed certificate is revoked', async () => {
    await issue('payroll', '30d');
    pass(25);
    const { certificate } = (await issue('payroll', '30d', '--json')).json;
    await world.run(['cert', 'revoke', 'acme', new X509Certificate(certificate).serialNumber, '--yes']);
    expect(await warned()).toEqual(['payroll']);
  });

  test('is a problem once it has happened, until it is dismissed or a week has passed', async () => {
    await issue('payroll', '30d');
    await issue('billing', '30d');
    pass(31);
    await issue('other', '365d');
    expect(await checked()).toMatchObject({ level: 'problem', says: expect.stringContaining('expired') });
    const [{ id }] = (await tenant()).expiring;
    await world.run(['cert', 'dismiss', 'acme', id]);
    expect(await warned()).toHaveLength(1);
    pass(7);
    expect(await warned()).toEqual([]);
  });

  test('cannot be dismissed for an unknown user', async () => {
    const { code, err } = await world.run(['cert', 'dismiss', 'acme', '--user', 'nobody']);
    expect([code, err]).toEqual([expect.any(Number), expect.stringContaining('nanny cert list acme')]);
    expect(code).not.toBe(0);
  });

  test('is announced for a client CA, until that is dismissed', async () => {
    const { certificate } = await createClientCa(world.api.deps, 'mine');
    await world.api.send('PATCH', '/v1/tenants/acme', { spec: { clientCas: [certificate] } });
    const end = new X509Certificate(certificate).validToDate;
    world.api.advance(end.getTime() - world.api.deps.clock.now().getTime() - 31 * dayMs);
    expect(await warned()).toEqual([]);
    pass(2);
    const { expiring } = await tenant();
    expect(expiring).toMatchObject([
      { kind: 'client-ca', notAfter: end.toISOString(), renew: expect.stringContaining('--client-ca') },
    ]);
    await world.run(['cert', 'dismiss', 'acme', expiring[0].id]);
    expect(await warned()).toEqual([]);
  });
});

test('the sweep finds the certificates of an earlier release, and their alarm exists only while it warns', async () => {
  const world = new World();
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  const record = async () => (await world.store.get('acme'))!;
  const at = (days: number) => new Date(world.clock.now().getTime() + days * dayMs).toISOString();
  const client = { tenantId: 'acme', id: (await record()).id, user: 'payroll', requestedBy: 'anna' };
  const issuer = world.pki.fingerprint((await record()).pki!.caBundle);
  await world.store.putClient({ ...client, issuer, serialNumber: 'a1', issuedAt: at(-25), notAfter: at(5) });
  await updateTenant(world, await record(), (tenant) => ({
    ...tenant,
    pki: { ...tenant.pki!, clients: { payroll: at(5) } },
  }));
  let wanted: Parameters<TenantAlarms['ensure']>[1];
  const alarms: TenantAlarms = {
    async ensure(_tenantId, each) {
      wanted = each;
      return { changed: 0, unfinished: false, firing: [] };
    },
    tenants: async () => [],
  };
  const settings = { deploymentName: 'd', topicArn: 'arn:topic', runbookUrl: 'docs', pageAfterMinutes: 15 };
  const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
  const sweep = async () => {
    for (let times = 0; times < 2; times++) await world.look('acme', 'sweep');
    await ensureAlarms({ store: world.store, clock: world.clock, alarms, settings, log }, 'acme');
    return [
      wanted?.metric.filter(({ notifies, name }) => notifies && !name.endsWith('/split-brain')),
      world.figures.at(-1)?.figures,
    ] as const;
  };

  const [warnings, metrics] = await sweep();
  expect(warnings).toMatchObject([{ name: 'd/acme/client-certificate-expiry' }]);
  expect(metrics).toHaveProperty('ExpiringClientCertificates', 1);
  expect(wanted?.composite.rule).not.toContain('client-certificate-expiry');

  await world.store.putClient({ ...client, issuer, serialNumber: 'a2', issuedAt: at(0), notAfter: at(30) });
  await updateTenant(world, await record(), (tenant) => ({
    ...tenant,
    expiries: { ...tenant.expiries!, at: at(-1.1) },
  }));
  const [left, later] = await sweep();
  expect(left).toEqual([]);
  expect(later).not.toHaveProperty('ExpiringClientCertificates');
});
