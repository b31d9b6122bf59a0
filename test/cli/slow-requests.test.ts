import { beforeEach, expect, test } from 'vitest';
import { fetchSlowRequests, type SlowOptions, slowRequestLines } from '../../cli/data/slow-requests.ts';
import { createClient } from '../../client/api/client.ts';
import { slowRequestLine } from '../fakes/slow-request-line.ts';
import { createWorld, type World } from '../lambdas/api/world.ts';

let world: World;
let since: Date;
beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme', { spec: {} });
  await world.finishCreation('acme');
  since = world.deps.clock.now();
});

function log(content: string, more: Parameters<typeof slowRequestLine>[0] = {}): void {
  world.advance(10);
  world.memberLogs.append(
    'ebs/member/maaaaaaaa',
    world.deps.clock.now(),
    slowRequestLine({ content, ...more }),
  );
}

const api = createClient(async ({ method, path, query = {} }) => {
  const given = Object.entries(query).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return await world.send(method, `${path}?${new URLSearchParams(given)}`);
});
const slow = (options: Partial<SlowOptions> = {}) => fetchSlowRequests(api, 'acme', { since, ...options });
const ranges = async (prefix?: string) => (await slow({ prefix })).groups.map(({ range }) => range).sort();

test('the pages of a list are one group for each client, and the most time comes first', async () => {
  log('key:"/pods/" range_end:"/pods0" limit:500', { remote: '10.0.0.1:1', took: '1.5s', bytes: 9_000 });
  log('key:"/pods/shop/web-7" range_end:"/pods0" limit:500', { remote: '10.0.0.1:2', took: '500ms' });
  log('key:"/pods/" range_end:"/pods0"', { remote: '10.0.0.2:1', took: '1.8s' });
  log('key:"/pods/" range_end:"/pods0"', { remote: '10.0.0.2:1', method: 'KV/DeleteRange' });
  expect((await slow()).groups).toMatchObject([
    { kind: 'Range', range: '/pods/*', client: '10.0.0.1', count: 2, totalMs: 2_000, slowestMs: 1_500 },
    { kind: 'Range', range: '/pods/*', client: '10.0.0.2', count: 1 },
    { kind: 'DeleteRange', count: 1 },
  ]);
  expect(slowRequestLines(await slow({ limit: 1 }), since).slice(2)).toEqual([
    expect.stringMatching(/^2 +2\.0 s +1\.5 s +8\.8 KiB +10\.0\.0\.1 +Range +\/pods\/\*$/),
    '… and 2 more (--limit)',
  ]);
});

test('a prefix selects the requests whose range reaches into it', async () => {
  for (const key of ['/a/1', '/a/2', '/b/1', '/b/1']) log(`key:"${key}"`);
  log(String.raw`key:"\000" range_end:"\000"`);
  log('key:"/" range_end:"/b/"');
  log('', { method: 'Lease/LeaseGrant' });
  expect(await ranges()).toEqual(['/b/1', 'all keys', 'from / to /b/', null, 'one key in /a/*']);
  expect(await ranges('/a/')).toEqual(['all keys', 'from / to /b/', 'one key in /a/*']);
  expect(await ranges('/b/')).toEqual(['/b/1', 'all keys']);
});

test("the nanny's own reads are not listed", async () => {
  log(String.raw`key:"\000" count_only:true`);
  expect(await ranges()).toEqual([]);
});

test('binary keys and terminal escapes are shown as text', async () => {
  log(String.raw`key:"\033[2J\377"`);
  expect(await ranges()).toEqual([String.raw`\x1b[2J\xff`]);
});

test('of a flood, only the newest requests are read, and the result says so', async () => {
  for (let n = 0; n < 4_500; n += 1) log('key:"k"');
  const result = await slow();
  expect(result).toMatchObject({ isComplete: false, groups: [{ count: 4_000 }] });
  expect(Date.parse(result.since)).toBe(since.getTime() + 5_010);
  expect(slowRequestLines(result, since).at(-1)).toMatch(/^Only the newest part/);
});
