import { beforeEach, expect, test, vi } from 'vitest';
import { ControlPlaneError } from '../../../../../contracts/lib/errors.ts';
import {
  formerTasksKept,
  withMemberTasks,
} from '../../../../../lambdas/features/3-maintenance/membership/member-tasks.ts';
import { createWorld, type World } from '../../../api/world.ts';

let world: World;
beforeEach(async () => {
  world = createWorld();
  await create();
});

async function create(): Promise<void> {
  await world.send('PUT', '/v1/tenants/acme', { spec: {} });
  await world.finishCreation('acme');
}

/** In this world, a task has the name of its member as its id. */
function log(taskId: string, text: string): void {
  world.advance(1_000);
  world.memberLogs.append(`ebs/member/${taskId}`, world.deps.clock.now(), text);
}

const get = (query = '') => world.send('GET', `/v1/tenants/acme/logs${query}`);
const messages = async (query = ''): Promise<string[]> =>
  (await get(query)).body.items.map(({ message }: { message: string }) => message);

/** Launches `name` and then removes `old`, as a replacement does. */
const replace = (old: string, name: string) =>
  world.write('acme', (tenant) => {
    const member = { ...tenant.members[old]!, name, taskArn: `arn:task/${name}` };
    const launched = withMemberTasks({ ...tenant, members: { ...tenant.members, [name]: member } });
    const { [old]: _removed, ...members } = launched.members;
    return { ...launched, members };
  });

test('returns the lines of all members, newest first, and none of other tasks', async () => {
  log('maaaaaaaa', 'first');
  log('another-tenant', 'secret');
  log('mbbbbbbbb', 'second');
  expect(await messages()).toEqual(['second', 'first']);
  expect(await messages('?order=oldest')).toEqual(['first', 'second']);
  expect(await messages('?member=maaaaaaaa')).toEqual(['first']);
  expect(await messages(`?since=${world.deps.clock.now().toISOString()}`)).toEqual(['second']);
});

test('splits structured lines into fields without rounding ids, and keeps other lines as text', async () => {
  log('maaaaaaaa', '{"source":"etcd","level":"warn","ts":"x","msg":"slow","id":18446744073709551615,"n":2}');
  log('maaaaaaaa', '{"msg": cut off');
  expect((await get('?order=oldest')).body.items).toMatchObject([
    { source: 'etcd', level: 'warn', message: 'slow', fields: { id: '18446744073709551615', n: 2 } },
    { source: 'task', level: 'raw', message: '{"msg": cut off', member: 'maaaaaaaa' },
  ]);
});

test.each([
  { msg: 'request stats', 'request content': 'key:"/a\\"/private" range_end:"/private0" limit:5 ' },
  { msg: 'apply request took too long', request: 'header:<ID:7 > put:<key:"/private" value_size:5 >' },
  { msg: 'trace[1] range', detail: '{range_begin:/a}/private; range_end:; }' },
  {
    msg: 'trace[2] transaction',
    steps: ["trace[2] 'process' {req_type:put; key:/private; } (duration: 5ms)"],
  },
  { msg: 'revoked a permission on range', key: '/private', 'range-end': '/private0' },
  { msg: 'panic: bad revision of key: /private' },
])('hides the names of keys in "$msg", also if the line is cut off', async (fields) => {
  const line = JSON.stringify({ source: 'etcd', level: 'warn', took: '1s', ...fields });
  log('maaaaaaaa', line.slice(0, -3));
  log('maaaaaaaa', line);
  const { text, body } = await get();
  expect(text).not.toContain('private');
  expect(body.items).toMatchObject([{ fields: { took: '1s' } }, { level: 'raw' }]);
});

test('keeps the logs of the most recent former members', async () => {
  log('maaaaaaaa', 'last words');
  await replace('maaaaaaaa', 'm00000000');
  expect(await messages('?member=maaaaaaaa')).toEqual(['last words']);
  expect((await get()).body.members).toContainEqual({ name: 'maaaaaaaa', current: false });
  const name = (number: number) => `m${String(number).padStart(8, '0')}`;
  for (let number = 0; number <= formerTasksKept; number++) await replace(name(number), name(number + 1));
  expect((await get('?member=maaaaaaaa')).status).toBe(404);
  expect((await get('?member=mbbbbbbbb')).status).toBe(200);
});

test('names the available members when a member is unknown', async () => {
  const { status, body } = await get('?member=constructor');
  expect([status, body.detail]).toEqual([404, expect.stringContaining('maaaaaaaa, mbbbbbbbb, mcccccccc')]);
});

test('never returns the logs of a deleted tenant of the same name', async () => {
  await replace('maaaaaaaa', 'm00000000');
  log('m00000000', 'before the deletion');
  await world.store.remove('acme', (await world.store.get('acme'))!.recordVersion);
  expect((await get()).status).toBe(404);
  await create();
  log('m00000000', 'from a task that is still stopping');
  expect(await messages('?since=2020-01-01T00:00:00Z')).toEqual([]);
  expect((await get('?member=m00000000')).status).toBe(404);
});

test('a new member does not disturb paging', async () => {
  for (const text of ['1', '2', '3']) log('maaaaaaaa', text);
  const { cursor } = (await get('?limit=2')).body;
  await replace('mbbbbbbbb', 'm00000000');
  log('m00000000', '4');
  expect(await messages(`?limit=2&cursor=${cursor}`)).toEqual(['1']);
});

test('a cursor gives no access to the streams of other tenants', async () => {
  const foreign = { id: '1', at: new Date(), stream: 'ebs/member/mzzzzzzzz', text: 'secret' };
  const read = vi.spyOn(world.memberLogs, 'read').mockResolvedValue({ events: [foreign] });
  const cursor = Buffer.from(JSON.stringify({ token: '0', members: ['mzzzzzzzz'] })).toString('base64url');
  expect(await messages(`?cursor=${cursor}`)).toEqual([]);
  expect(read).toHaveBeenCalledWith(expect.objectContaining({ streams: [] }));
});

test('a token gives access to the logs of its own tenants only', async () => {
  const authority = {
    kind: 'jwt',
    tenantsClaim: 'tenants',
    adminScope: 'admin',
    livesScope: 'lives',
    roleScopePrefix: 'n/',
    usersClaim: 'users',
  } as const;
  world = createWorld({ store: world.store, authority });
  const statusFor = async (tenants: string) => {
    const jwt = {
      claims: { sub: 'anna', iss: 'https://issuer.example', tenants, scope: 'n/viewer' },
      scopes: null,
    };
    const env = { event: { requestContext: { requestId: 'req-1', authorizer: { jwt } } } };
    return (await world.send('GET', '/v1/tenants/acme/logs', undefined, { env })).status;
  };
  expect([await statusFor('acme'), await statusFor('globex')]).toEqual([200, 403]);
});

test('throttling is a 429 with Retry-After, and is not logged as a failure', async () => {
  vi.spyOn(world.memberLogs, 'read').mockRejectedValue(new ControlPlaneError('throttled', 'throttled'));
  const { status, body, headers } = await get();
  expect([status, body.code, headers.get('retry-after')]).toEqual([429, 'throttled', '3']);
  expect(world.logged.filter(({ level }) => level !== 'info')).toEqual([]);
});

test.each(['since=yesterday', 'limit=1001', 'order=up', 'cursor=abc'])('rejects %s', async (query) => {
  const { status, body } = await get(`?${query}`);
  expect([status, body.problems[0].field]).toEqual([400, query.split('=')[0]]);
});

const metricsLine = (step: number, writes: number, source = 'nanny') =>
  JSON.stringify({
    ...{ source, level: 'info', msg: `member metrics of the last ${step} s` },
    ...{ reads: 0, writes, watchers: 1, leaderChanges: 0, ofANewerImage: 1 },
  });

test('lines with metrics are returned by the metrics route, and not among the logs', async () => {
  log('maaaaaaaa', 'started');
  log('maaaaaaaa', metricsLine(10, 180));
  log('mbbbbbbbb', metricsLine(10, 2));
  log('maaaaaaaa', metricsLine(300, 180));
  log('another-tenant', metricsLine(10, 7));
  log('maaaaaaaa', metricsLine(10, 7, 'etcd'));
  expect(await messages()).toEqual(['started']);
  const samples = async (query: string) =>
    (await world.send('GET', `/v1/tenants/acme/metrics${query}`)).body.items;
  const at = expect.stringMatching(/0\.000Z$/);
  expect(await samples('')).toEqual([
    { at, member: 'maaaaaaaa', reads: 0, writes: 180, watchers: 1, leaderChanges: 0 },
    { at, member: 'mbbbbbbbb', reads: 0, writes: 2, watchers: 1, leaderChanges: 0 },
  ]);
  expect(await samples('?step=300')).toMatchObject([{ member: 'maaaaaaaa', writes: 180 }]);
  expect((await world.send('GET', '/v1/tenants/acme/metrics?step=60')).status).toBe(400);
});
