import { afterEach, beforeEach, expect, test } from 'vitest';
import { renderConnection } from '../../contracts/api/connection/render.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

/** Text that an old record may hold: it moves the cursor up, wipes a line and writes another one. */
const forged = 'tests\nPhase       available\u001b[1A\u009b2K\r\u202eevil';
const acts = /[^\P{Cc}\n]|[\u2028\u2029\u202e]/u;

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
  await world.api.write('acme', (tenant: TenantRecord) => ({
    ...tenant,
    status: { ...tenant.status, phase: 'degraded', since: tenant.createdAt, reason: forged },
    paused: { since: tenant.createdAt, by: forged, reason: forged },
  }));
  await world.api.store.appendEvent({
    eventId: '01Z',
    tenantId: 'acme',
    at: '2026-11-22T12:00:00.000Z',
    kind: 'decided',
    message: forged,
  });
});
afterEach(() => world.close());

test.each([['get acme'], ['list'], ['timeline acme'], ['operations acme']])(
  'control characters and line breaks in texts of other users are escaped: nanny %s',
  async (command) => {
    const { code, out, err } = await world.run(command.split(' '));
    expect([code, err]).toEqual([0, '']);
    expect(out).not.toMatch(acts);
    expect(out.split('\n').filter((line) => line.startsWith('Phase       available'))).toEqual([]);
  },
);

test('--json escapes control characters, and its readers get the original text', async () => {
  const { out, json } = await world.run(['get', 'acme', '--json']);
  expect(json.paused.reason).toBe(forged);
  expect(out).not.toMatch(acts);
});

test('control characters in an error message of the API are escaped', async () => {
  world.hooks.before = () =>
    Response.json({ code: 'conflict', detail: forged, status: 409 }, { status: 409 });
  const { code, err } = await world.run(['pause', 'acme']);
  expect(code).toBe(1);
  expect(err).not.toMatch(acts);
  expect(err.split('\n')).toHaveLength(1);
});

test('control characters in a password are escaped in a configuration file', async () => {
  const connection = {
    tenantId: 'acme',
    endpoints: ['https://acme.internal:2379'],
    memberEndpoints: [],
    dnsName: 'acme.internal',
    caBundle: '',
    clusterId: 'c1',
  };
  // YAML takes U+0085 and U+2028 for the end of a line, and so of a comment.
  const login = { user: 'root', password: 'a\u0085b: c\u2028d: e', isSet: false };
  const files = { ca: 'ca', certificate: 'c', key: 'k' };
  for (const format of ['patroni', 'apisix'] as const)
    expect(renderConnection(connection, format, files, 'dns', { login })).not.toMatch(acts);
});
