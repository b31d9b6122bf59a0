// A program written against `etcd-nanny/client` of release 0.8. It must compile and work unchanged.
import assert from 'node:assert/strict';
import {
  type Calls,
  NannyClient,
  type NannyClientOptions,
  NannyError,
  type Schemas,
} from 'etcd-nanny/client';

const options: NannyClientOptions = { url: process.env.NANNY_URL!, region: process.env.AWS_REGION };
const nanny = new NannyClient(options);
const tenantId = 'ledger';

const request: Schemas['CreateRequest'] = {
  spec: { members: 1, storageGiB: 20, labels: { owner: 'books' } },
};
const { operation } = await nanny.call('putTenant', { tenantId, query: { ifAbsent: 'true' }, body: request });
const ended: Schemas['Operation'] = await nanny.waitFor(operation, { timeoutSeconds: 60 });
assert.equal(ended.state, 'succeeded');
assert.equal((await nanny.waitFor(operation, { timeoutSeconds: 0 })).state, 'succeeded');

// Documents from responses serve as input.
assert.equal((await nanny.call('getOperation', operation)).kind, 'create');
const tenant = await nanny.call<'getTenant'>('getTenant', { tenantId });
const storage: number = tenant.spec.storageGiB;
assert.equal(storage, 20);
await nanny.call('patchTenant', { ...tenant, body: { spec: { deletionProtection: true } } });

const issued = await nanny.call('issueCredentials', { tenantId, body: { user: 'app', ttlSeconds: 3600 } });
assert.match(issued.privateKey!, /PRIVATE KEY/);
const input: Calls['getConnection']['input'] = { tenantId, query: { format: 'json' } };
assert.deepEqual((await nanny.call('getConnection', input)).endpoints, [tenant.dnsEndpoint]);
assert.ok((await nanny.call('getVersions')).offered.length > 0);

const names: string[] = [];
for await (const each of nanny.list('listTenants', { query: { limit: '1', cursor: undefined } }))
  names.push(each.tenantId);
assert.ok(names.includes(tenantId));
const { rollout } = await nanny.call('patchFleet', { body: { version: '3.6', bakeMinutes: 5 } });
assert.equal(rollout.state, 'running');

const refusal = await nanny.call('deleteTenant', { tenantId }).catch((error: unknown) => error);
assert.ok(refusal instanceof NannyError);
assert.deepEqual([refusal.name, refusal.code, refusal.status], ['NannyError', 'deletion-protected', 409]);
assert.equal(new NannyError('own', 'Made by a mock.', { status: 500, problems: [] }).status, 500);

// @ts-expect-error The spec has no such field.
export const misspelled = () => nanny.call('putTenant', { tenantId, body: { spec: { colour: 1 } } });
console.log('The program has worked.');
