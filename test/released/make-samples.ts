/**
 * Makes `samples-0.8.json.gz` in this folder: what release 0.8 stores about users, usage and authors, and what it reads from
 * that. Schemas do not cover these, because they depend on hashes, item keys and object keys. It needs a checkout of the
 * release (see `make.ts`): `node test/released/make-samples.ts ../released`
 */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';

const load = (file: string) => import(resolve(process.argv[2] ?? '', file));
const { DynamoDBClient, ScanCommand } = await load('node_modules/@aws-sdk/client-dynamodb/dist-cjs/index.js');
const { hashSync } = await load('node_modules/bcryptjs/index.js');
const { authorsKeyOf, deltaName, deltaPrefix, readDeltaName } = await load('contracts/backup/keys.ts');
const { leaseEnded, packAuthors, unknownAuthor } = await load('contracts/delta/authors.ts');
const { DynamoTenantStore } = await load('lambdas/adapters/dynamo-tenant-store.ts');
const { orderFor } = await load('lambdas/features/users/state.ts');
const { createModule } = await load('local/services/dynamodb/index.ts');
const { World } = await load('test/fakes/sim/world.ts');
const { emptyApiOver } = await load('test/lambdas/api/over-world.ts');
const { signed } = await load('test/lambdas/api/world.ts');
const { startCloud } = await load('test/local/services/cloud.ts');
const { tenantTable } = await load('test/local/services/tenant-table.ts');

const world = new World();
const { app } = emptyApiOver(world, {});

/** The simulated functions need the store in memory, so its writes are repeated on DynamoDB afterwards. */
const writes: [method: string, args: unknown[]][] = [];
for (const method of ['create', 'save', 'remove', 'appendEvent', 'putDeleted', 'putTombstone']) {
  const write = world.store[method].bind(world.store);
  world.store[method] = async (...args: unknown[]) => {
    await write(...args);
    writes.push([method, args]);
  };
}

/** Sends a request, and lets the simulated functions work for half an hour. */
async function send(method: string, path: string, body?: object): Promise<void> {
  const sent = body && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  const answer = await app.request(`/v1/tenants/${path}`, { method, ...sent }, signed());
  if (!answer.ok) throw new Error(`${method} ${path}: ${await answer.text()}`);
  await world.settle(1_800);
}

const users = { app: { write: ['/app/'] }, reader: { read: ['/app/', '/shared/'] }, former: {} };
await send('PUT', 'acme', { spec: { members: 1, clientRefreshSeconds: 0, users } });
await send('PATCH', 'acme/users', {
  users: { former: null, app: { ...users.app, passwordHash: hashSync('secret', 4) } },
});
await send('PATCH', 'acme', { spec: { size: 'large', storageGiB: 20 } });
await send('PUT', 'gone', { spec: { members: 1, labels: { tier: 'gold' } } });
await send('DELETE', 'gone');

const cloud = await startCloud(createModule);
const { ref: tableName } = await cloud.provision('AWS::DynamoDB::GlobalTable', 'Samples', tenantTable);
const client = new DynamoDBClient(cloud.client);
const store = new DynamoTenantStore({ tableName, clock: world.clock, client });
for (const [method, args] of writes) await store[method](...args);
const { Items: items } = await client.send(new ScanCommand({ TableName: tableName }));

const reader = emptyApiOver(world, { store }).app;
const answers: Record<string, unknown> = {};
for (const path of [
  '/v1/tenants/acme/users',
  '/v1/usage?month=2026-01',
  '/v1/usage?month=2026-01&tenants=deleted',
])
  answers[path] = await (await reader.request(path, {}, signed())).json();
const usersOrder = orderFor(await store.get('acme'));
await cloud.stop();

const authors = [{ kind: 'user', user: 'app' }, leaseEnded, unknownAuthor, { kind: 'user', user: '' }];
const deltaKey = deltaPrefix('c1', 'acme', 1) + deltaName(7, 10, world.ids.ulid());
const delta = {
  key: deltaKey,
  authors,
  authorsKey: authorsKeyOf(readDeltaName(deltaKey, 0)),
  object: (await packAuthors(7, authors)).toString('base64'),
};
writeFileSync(
  join(import.meta.dirname, 'samples-0.8.json.gz'),
  gzipSync(JSON.stringify({ at: world.clock.now(), items, answers, usersOrder, delta })),
);
