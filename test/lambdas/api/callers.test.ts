import { beforeEach, expect, test } from 'vitest';
import { errorLimits } from '../../../contracts/api/requests/limits.ts';
import { started } from '../features/repair/world.ts';
import { apiOver } from './over-world.ts';
import { callerArn, createWorld, signed, type World } from './world.ts';

const other = 'arn:aws:iam::111122223333:user/other';
let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme', {});
  await world.finishCreation('acme');
});
const patch = (spec: unknown, arn = callerArn) =>
  world.send('PATCH', '/v1/tenants/acme', typeof spec === 'string' ? spec : { spec }, { env: signed(arn) });

test('a request that is merged into an operation keeps its own caller', async () => {
  const first = await patch({ size: 'medium' });
  const second = await patch({ dnsNames: ['etcd.example.com'] }, other);
  expect(second.body.operation).toMatchObject({
    operationId: first.body.operation.operationId,
    requestedBy: callerArn,
    alsoRequestedBy: [other],
  });
  const [newest] = (await world.send('GET', '/v1/tenants/acme/timeline')).body.items;
  expect(newest).toMatchObject({ requestedBy: other, message: expect.stringContaining('etcd.example.com') });
});

test('a reason does not replace the caller', async () => {
  await world.send('POST', '/v1/tenants/acme/credentials', { user: 'app' });
  const body = { user: 'app', reason: 'left the team' };
  await world.send('POST', '/v1/tenants/acme/credentials/withdraw', body, { env: signed(other) });
  const [newest] = (await world.send('GET', '/v1/tenants/acme/timeline')).body.items;
  expect(newest).toMatchObject({ requestedBy: other, message: expect.stringContaining('left the team') });
});

test('every event has a caller, and the steps of an operation have its caller', async () => {
  const simulated = await started();
  const api = await apiOver(simulated);
  const { operationId } = await api.ended(await api.ask('PATCH', '', { spec: { size: 'medium' } }));
  await simulated.settle(600);
  const { items } = await simulated.store.listEvents('acme', { limit: 500 });
  expect(items.filter(({ requestedBy }) => requestedBy === undefined)).toEqual([]);
  const steps = items.filter((event) => event.operationId === operationId);
  expect(new Set(steps.map(({ requestedBy }) => requestedBy))).toEqual(new Set([callerArn]));
});

test('each request is logged once with its caller, whether it is served or refused', async () => {
  world.logged.length = 0;
  await patch({ members: 2 }, other);
  await world.send('GET', '/v1/tenants/acme');
  await world.send('GET', '/v1/tenants/nobody');
  expect(world.logged).toMatchObject([
    { caller: other, method: 'PATCH', path: '/v1/tenants/acme', status: 400 },
    { caller: callerArn, method: 'GET', path: '/v1/tenants/acme', status: 200 },
    { caller: callerArn, method: 'GET', path: '/v1/tenants/nobody', status: 404 },
  ]);
});

test.each([
  ['nested too deeply', `{"spec":${'{"a":'.repeat(10_000)}1${'}'.repeat(10_001)}`, /16 levels/],
  ['with a long duration', { unreachableSeconds: '1h '.repeat(10_000) }, /longer than 200 characters/],
  ['with thousands of problems', { dnsNames: Array(9_000).fill('-') }, /dnsNames/],
  ['with a long unknown field', { ['x'.repeat(60_000)]: 1 }, /xxx…/],
])('a body %s gets a 400 of a limited size', async (_what, spec, message) => {
  const { status, text, body } = await patch(spec);
  expect([status, text]).toEqual([400, expect.stringMatching(message)]);
  expect(body.detail.length).toBeLessThanOrEqual(errorLimits.detailCharacters);
  expect(body.problems?.length ?? 0).toBeLessThanOrEqual(errorLimits.problems);
  expect(text.length).toBeLessThan(20_000);
});
