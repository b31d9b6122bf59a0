import { beforeEach, expect, test } from 'vitest';
import { slowRequestLine } from '../../../../fakes/slow-request-line.ts';
import { createWorld, type World } from '../../../api/world.ts';

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme', { spec: {} });
  await world.finishCreation('acme');
});

const path = '/v1/tenants/acme/credentials/data/slow-requests';
const log = (text: string, task = 'maaaaaaaa') =>
  world.memberLogs.append(`ebs/member/${task}`, world.deps.clock.now(), text);
const base64 = (latin1: string | null) => latin1 && Buffer.from(latin1, 'latin1').toString('base64');

// The contents are those that etcd 3.6.18 and 3.7.5 log.
test.each([
  ['key:"/a/" range_end:"/a0" limit:5 ', '/a/', '/a0'],
  [String.raw`key:"\x00"  range_end:"\x00"`, '\0', '\0'],
  [String.raw`key:"/a/\303\251\"\377\033 b" value_size:1 `, '/a/\xc3\xa9"\xff\x1b b', null],
  [String.raw`key:"/é\u0085\n\\x41"  limit:1`, '/\xc3\xa9\xc2\x85\n\\x41', null],
  [String.raw`key:"a\" range_end:\"b" `, 'a" range_end:"b', null],
  [
    'compare:<target:MOD key:"/r/k" mod_revision:0 > success:<request_range:<key:"/s" range_end:"/t" > >',
    '/r/k',
    null,
  ],
  ['', null, null],
])('reads the range of the request %s', async (content, key, rangeEnd) => {
  log(slowRequestLine({ content }));
  expect((await world.send('POST', path)).body.items).toMatchObject([
    { key: base64(key), rangeEnd: base64(rangeEnd) },
  ]);
});

test("lists the tenant's own slow requests with kind, client and duration, and no other lines", async () => {
  log(slowRequestLine({ method: 'Lease/LeaseGrant', took: '1m2.5s', remote: '10.0.1.7:5120', bytes: -1 }));
  log(slowRequestLine({}), 'another-tenant');
  log('{"source":"etcd","level":"warn","msg":"apply request took too long","request":"key:request stats"}');
  expect((await world.send('POST', path)).body.items).toMatchObject([
    { member: 'maaaaaaaa', kind: 'LeaseGrant', client: '10.0.1.7', durationMs: 62_500, responseBytes: 0 },
  ]);
});

test('key names are not stored in the table with the response', async () => {
  log(slowRequestLine({ content: 'key:"/secret-name"' }));
  await world.send('POST', path, undefined, { headers: { 'idempotency-key': 'once' } });
  expect(await world.deps.store.getIdempotent('acme', 'once')).toMatchObject({ body: '' });
});
