import { expect, test } from 'vitest';
import { judgeVersions } from '../../../../cli/check/deployed/tenants.ts';
import { tenantDeprecation } from '../../../../lambdas/features/1-cluster/versions/deprecation.ts';
import { createWorld } from '../../api/world.ts';

async function tenantOn(version, offered = ['3.6.18', '3.6.99']) {
  const world = createWorld({ versions: { default: offered[0], offered } });
  const created = await world.whileDefault(version, () =>
    world.send('PUT', '/v1/tenants/acme', { spec: { version } }),
  );
  expect(created.status).toBe(202);
  await world.finishCreation('acme');
  return { world, tenant: (await world.send('GET', '/v1/tenants/acme')).body };
}

test('a spec that names a version which has left the image keeps working, with a warning', async () => {
  const { world, tenant } = await tenantOn('3.6.14');
  expect(tenant).toMatchObject({ spec: { version: '3.6.14' }, deprecation: { version: '3.6.14' } });
  expect((await world.send('PUT', '/v1/tenants/acme', { spec: { version: '3.6.14' } })).status).toBe(200);
  expect((await world.send('GET', '/v1/versions')).body.offered).toContainEqual(
    expect.objectContaining({ version: '3.6.14', state: 'deprecated', runsAs: '3.6.99' }),
  );
});

test('the check and the next steps name the version, the reason and the command', async () => {
  const { tenant } = await tenantOn('3.6.16');
  const all = /3\.6\.16 is deprecated: .* other users' keys.*nanny upgrade acme --version 3\.6\.18/;
  expect(judgeVersions([tenant]).level).toBe('warning');
  expect(JSON.stringify(judgeVersions([tenant]))).toMatch(all);
  expect(JSON.stringify(tenant.nextSteps)).toMatch(all);
});

test('a tenant can be patched to an added version, and is told how to add another', async () => {
  const { world, tenant } = await tenantOn('3.6.18');
  expect(judgeVersions([tenant]).level).toBe('ok');
  const patch = (version) => world.send('PATCH', '/v1/tenants/acme', { spec: { version } });
  expect(JSON.stringify((await patch('3.6.100')).body)).toContain('etcdPatches');
  expect((await patch('3.6.99')).body).toMatchObject({
    operation: { kind: 'patch' },
    tenant: { deprecation: null },
  });
});

test('a tenant is behind until its last member is patched', () => {
  expect(tenantDeprecation('acme', '3.6.18', ['3.6.18', '3.6.16'])).toMatchObject({
    version: '3.6.16',
    command: null,
  });
  expect(tenantDeprecation('acme', '3.6.18', ['3.6.18'])).toBeUndefined();
});

test('if the deployment lacks the newer version, the advice begins with the step that adds it', async () => {
  const { world, tenant } = await tenantOn('3.6.16', ['3.6.16']);
  const patched = await world.send('PATCH', '/v1/tenants/acme', { spec: { version: '3.6.18' } });
  expect(patched.status).toBeGreaterThanOrEqual(400);
  expect(tenant.deprecation.command).toBeNull();
  const inOrder =
    /lacks etcd 3\.6\.18.*etcdVersions.*nanny local fetch 3\.6\.18.*nanny (upgrade|fleet patch)/;
  expect(tenant.deprecation.message).toMatch(inOrder);
  expect(JSON.stringify(judgeVersions([tenant]))).toMatch(inOrder);
  expect(JSON.stringify(tenant.nextSteps)).toMatch(inOrder);
});
