import { beforeEach, expect, test } from 'vitest';
import { signed } from '../api/world.ts';
import { createResourceWorld, event, type ResourceWorld, secretArn } from './world.ts';

let world: ResourceWorld;
beforeEach(() => {
  world = createResourceWorld();
  world.whileWaiting(() => world.settle('acme'));
});

/** Sends an event for `<stack>/<logical ID>`, a day after the last one. */
async function send(type: string, path: string, properties: object = {}, old: object = {}) {
  const [stack, id] = path.split('/');
  const own = { SecretArn: secretArn.replace('credentials', `${stack}-${id}`) };
  world.advance(86_400_000);
  const answer = await world.invoke({
    ...event(type, { ...own, ...properties }),
    StackId: `arn:aws:cloudformation:us-east-1:111122223333:stack/${stack}/1`,
    LogicalResourceId: id,
    ...(type !== 'Create' && { PhysicalResourceId: 'acme' }),
    OldResourceProperties: event(type, { ...own, ...old }).ResourceProperties,
  });
  expect(answer).toMatchObject({ Status: 'SUCCESS' });
}

const adopt = { Adopt: 'true' };
const exists = async () => (await world.store.get('acme'))?.status.phase === 'available';

/** As release 0.7 has stored it. */
async function forgetResources() {
  const { stackResources: _, ...tenant } = (await world.store.get('acme'))!;
  await world.store.save({ ...tenant, recordVersion: tenant.recordVersion + 1 }, tenant.recordVersion);
}

const moves = [
  { to: 'app/Moved', isRecorded: true },
  { to: 'other/Former', isRecorded: true },
  { to: 'app/Moved', isRecorded: false },
  { to: 'other/Former', isRecorded: false },
];

test.each(moves)('a move to $to keeps the tenant (recorded: $isRecorded)', async ({ to, isRecorded }) => {
  await send('Create', 'app/Former');
  if (!isRecorded) await forgetResources();
  await send('Create', to, adopt);
  await send('Delete', 'app/Former');
  expect(await exists()).toBe(true);
  await send('Delete', to, adopt);
  expect(await exists()).toBe(false);
});

test.each(moves)(
  'the rollback of a move to $to gives the tenant back (recorded: $isRecorded)',
  async ({ to, isRecorded }) => {
    await send('Create', 'app/Former');
    if (!isRecorded) await forgetResources();
    await send('Create', to, adopt);
    world.stack.isRollingBack = true;
    await send('Delete', to, adopt);
    expect(await exists()).toBe(true);
    world.stack.isRollingBack = false;
    await send('Delete', 'app/Former');
    expect(await exists()).toBe(false);
  },
);

test('deleting the adopting stack keeps a tenant that the first stack still has', async () => {
  await send('Create', 'app/Former');
  await send('Create', 'other/Moved', adopt);
  await send('Delete', 'other/Moved', adopt);
  expect(await exists()).toBe(true);
});

test('a rollback keeps an adopted tenant that no stack has created, and deletes a new one', async () => {
  await world.send('PUT', '/v1/tenants/acme', {});
  await world.finishCreation('acme');
  await send('Create', 'app/Adopting', adopt);
  world.stack.isRollingBack = true;
  await send('Delete', 'app/Adopting', adopt);
  expect(await exists()).toBe(true);

  await world.send('DELETE', '/v1/tenants/acme');
  await world.settle('acme');
  await send('Create', 'app/New', adopt);
  await send('Delete', 'app/New', adopt);
  expect(await exists()).toBe(false);
});

test('a retained resource does not keep the adopting one from deleting the tenant', async () => {
  await send('Create', 'app/Former');
  await send('Update', 'app/Former', { Retained: 'true' });
  await send('Create', 'other/Moved', adopt);
  await send('Delete', 'other/Moved', adopt);
  expect(await exists()).toBe(false);
});

test('recording that a resource is retained does not undo changes that were made by other means', async () => {
  const Spec = { monthlyBackups: '1' };
  await send('Create', 'app/Former', { Spec });
  await world.send('PATCH', '/v1/tenants/acme', { spec: { monthlyBackups: 12 } });
  await send('Update', 'app/Former', { Spec, Retained: 'true' }, { Spec });
  expect((await world.store.get('acme'))?.spec.monthlyBackups).toBe(12);
});

test('the API does not let the function of a stack delete a tenant that another stack has adopted', async () => {
  await send('Create', 'other/Moved');
  const env = signed('arn:aws:sts::111122223333:assumed-role/app-EtcdTenantHandler1a2b3c4d-XyZ/function');
  const { status } = await world.send('DELETE', '/v1/tenants/acme', undefined, { env });
  expect([status, await exists()]).toEqual([409, true]);
  expect((await world.send('DELETE', '/v1/tenants/acme')).status).toBe(202);
});
