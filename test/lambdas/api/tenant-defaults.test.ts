import { expect, test } from 'vitest';
import { createFields } from '../../../console/model/actions.ts';
import { trialTenant } from '../../../lib/trial.ts';
import { createWorld } from './world.ts';

test("the deployment's defaults apply to the fields that a new tenant omits", async () => {
  const world = createWorld({ tenantDefaults: trialTenant });
  const specOf = async (id: string, body?: object) =>
    (await world.send('PUT', `/v1/tenants/${id}`, body)).body.tenant.spec;
  expect(await specOf('plain')).toMatchObject({ members: 1, size: 'micro' });
  expect(await specOf('three', { spec: { members: 3 } })).toMatchObject({ members: 3, size: 'micro' });
});

test('they never change an existing tenant', async () => {
  const world = createWorld({ tenantDefaults: trialTenant });
  await world.send('PUT', '/v1/tenants/acme', { spec: { members: 3, size: 'small' } });
  await world.finishCreation('acme');
  const { status, body } = await world.send('PUT', '/v1/tenants/acme', { spec: {} });
  expect([status, body.tenant.spec]).toMatchObject([200, { members: 3, size: 'small' }]);
});

test("the console's create dialog proposes them", async () => {
  const proposedIn = async (world) => {
    const fields = createFields((await world.send('GET', '/v1/versions')).body);
    return ['members', 'size'].map((name) => fields.find((field) => field.name === name).value);
  };
  expect(await proposedIn(createWorld({ tenantDefaults: trialTenant }))).toEqual(['1', 'micro']);
  expect(await proposedIn(createWorld())).toEqual(['3', 'small']);
});
