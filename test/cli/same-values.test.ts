/** A value of the spec gets the same verdict as an option, in a file, in a form of the console and in a request. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { pathAndQuery } from '../../client/api/request.ts';
import { type Action, actionNamed, type Values } from '../../console/model/actions.ts';
import { problemOf } from '../../console/model/fields.ts';
import { addUser, editUser } from '../../console/model/users.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

/** The message of a refusal, or undefined. */
type Refusal = string | undefined;

const stored = async () => (await world.api.store.get('acme'))!.spec;

async function byCommand(...words: string[]): Promise<Refusal> {
  const { code, err } = await world.run(words);
  return code === 0 ? undefined : err;
}

function byFile(spec: string, tenantId = 'acme'): Promise<Refusal> {
  const file = join(world.dir, 'tenants.yaml');
  writeFileSync(file, `tenants:\n  ${tenantId}: ${spec}\n`);
  return byCommand('apply', '-f', file);
}

async function byRequest(method: string, path: string, body: unknown): Promise<Refusal> {
  const answer = await world.api.send(method, path, body);
  return answer.status < 300 ? undefined : answer.body.detail;
}

async function byForm({ fields, plan }: Action, values: Values): Promise<Refusal> {
  const tenant = (await world.api.send('GET', '/v1/tenants/acme')).body;
  const [problem] = fields!({ tenant, versions: undefined }).flatMap(
    (field) => problemOf(field, values[field.name]) ?? [],
  );
  const { call } = plan('acme', values);
  return problem ?? byRequest(call.method, pathAndQuery(call), call.body);
}

const settings = {
  labels: ['--label', 'label'],
  autoCompaction: ['--auto-compaction', 'resize'],
  autoscale: ['--autoscale', 'window'],
  autoQuotaMiB: ['--auto-quota', 'window'],
  maintenanceWindow: ['--window', 'window'],
} as const;
type Setting = keyof typeof settings;

describe.each<[string, (field: Setting, text: string) => Promise<Refusal>]>([
  ['an option', (field, text) => byCommand('update', 'acme', settings[field][0], text)],
  ['a file', (field, text) => byFile(`\n    ${field}: ${text}`)],
  ['a form', (field, text) => byForm(actionNamed(settings[field][1]), { [field]: text })],
  ['a request', (field, text) => byRequest('PATCH', '/v1/tenants/acme', { spec: { [field]: text } })],
])('in %s', (_, set) => {
  test.each<[Setting, string, unknown]>([
    ['labels', 'team = pay ,tier=\u00a0gold,', { team: 'pay', tier: 'gold' }],
    ['autoCompaction', 'false', { mode: 'off' }],
    ['autoCompaction', 'No', { mode: 'off' }],
    ['autoQuotaMiB', 'false', 0],
    ['autoscale', 'false', undefined],
    ['maintenanceWindow', 'Sat, Sun 3:30-5:30', { days: ['sat', 'sun'], start: '03:30', minutes: 120 }],
  ])('%s may be %j', async (field, text, value) => {
    expect([await set(field, text), (await stored())[field]]).toEqual([undefined, value]);
  });

  test.each<[Setting, string, string]>([
    ['labels', 'team=pay, gold', 'a key and a value'],
    ['labels', 'team=pay, team=shop', 'gives "team" two values'],
    ['autoCompaction', 'true', 'must be off, a time such as 60m'],
  ])('%s may not be %j', async (field, text, message) => {
    expect(await set(field, text)).toContain(message);
  });
});

test('a time that its field cannot hold is refused, and not rounded', async () => {
  const refusals = [
    await byCommand('update', 'acme', '--point-in-time', '90m'),
    await byFile('{backup: {pointInTimeHours: 90m}}'),
    await byForm(actionNamed('backups'), { pointInTimeHours: '90m' }),
  ];
  expect(refusals).toEqual(refusals.map(() => expect.stringContaining('a whole number of hours')));
});

test.each([
  ['/app/*', 'wildcard'],
  ['/app/*/config/', 'wildcard'],
  ['/app/\r', 'white space'],
  ['“/app/”', 'quotation mark'],
])('the prefix %j is refused wherever a user can get it', async (prefix, cause) => {
  const users = { app: { write: [prefix] } };
  const refusals = [
    await byCommand('user', 'set', 'acme', 'app', '--prefix', prefix),
    await byCommand('connect', 'acme', '--prefix', prefix),
    await byFile(JSON.stringify({ users })),
    await byFile(JSON.stringify({ users }), 'fresh'),
    await byForm(addUser, { user: 'app', read: JSON.stringify(prefix) }),
    await byRequest('PUT', '/v1/tenants/fresh', { spec: { users } }),
    await byRequest('PUT', '/v1/tenants/acme', { spec: { users } }),
    await byRequest('PATCH', '/v1/tenants/acme/users', { users }),
    await byRequest('POST', '/v1/tenants/acme/credentials', { user: 'app', permissions: { read: [prefix] } }),
  ];
  expect(refusals).toEqual(refusals.map(() => expect.stringContaining(cause)));
  expect([(await stored()).users, await world.api.store.count()]).toEqual([{}, 1]);
});

test('a map of labels is taken as it is, so spaces around a key or a value are refused', async () => {
  const refusals = [
    await byFile('{labels: {team: " pay"}}'),
    await byRequest('PUT', '/v1/tenants/fresh', { spec: { labels: { 'team ': 'pay' } } }),
    await byRequest('PATCH', '/v1/tenants/acme', { labelChanges: { team: 'pay ' } }),
  ];
  expect(refusals).toEqual(refusals.map(() => expect.stringContaining('white space')));
});

describe('a tenant that has stored a value that is refused now', () => {
  const old = { users: { app: { write: ['/app/*'] } }, labels: { 'team ': ' pay' } };
  beforeEach(() => world.api.write('acme', (tenant) => ({ ...tenant, spec: { ...tenant.spec, ...old } })));

  test('accepts other changes, also those that repeat the value', async () => {
    const more = { users: { ...old.users, web: {} }, labels: { ...old.labels, tier: 'gold' } };
    writeFileSync(join(world.dir, 'password'), 'correct horse battery');
    const refusals = [
      await byFile(JSON.stringify(more)),
      await byRequest('PUT', '/v1/tenants/acme', { spec: { ...more, recovery: 'approve' } }),
      await byCommand('update', 'acme', '--label', 'owner=ada'),
      await byCommand('user', 'set', 'acme', 'app', '--password-file', 'password'),
      await byCommand('connect', 'acme', '--user', 'other', '--all-keys', '--out', 'other'),
      await byForm(editUser('app', old.users.app), { write: '/app/*', read: '/shared/' }),
    ];
    expect(refusals).toEqual(refusals.map(() => undefined));
    expect(await stored()).toMatchObject(more);
  });

  test('cannot give it to another user, and can get rid of it', async () => {
    expect(await byFile(JSON.stringify({ users: { ...old.users, web: old.users.app } }))).toMatch(
      /1 error: acme\.users\.web\.write\.0 .*wildcard.*tenants\.yaml has \/app\/\*/,
    );
    await byCommand('label', 'acme', 'team -', 'team = pay');
    expect((await stored()).labels).toEqual({ team: 'pay' });
  });
});
