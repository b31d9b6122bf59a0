import { expect, test } from 'vitest';
import { guardVersions } from '../../../lambdas/functions/guard/etcd-versions.ts';
import { formed } from '../../fakes/sim/formed.ts';

const on = (version) => formed([{ zone: 'a' }], { spec: { version } }).tenant;

const deploy = (tenant, before, after, { backups = [], id = 'of-release-0.6' } = {}) =>
  guardVersions(
    {
      RequestType: before === undefined ? 'Create' : 'Update',
      PhysicalResourceId: id,
      ResourceProperties: { Cell: 'c1', EtcdVersions: after },
      OldResourceProperties: { Cell: 'c1', EtcdVersions: before },
    },
    {
      store: {
        idsInCell: async () => [tenant.tenantId],
        get: async () => tenant,
        listBackups: async () => backups,
      },
      clock: { now: () => new Date('2030-01-01') },
    },
  );

test.each([
  ['its version stays', '3.6.16', '3.6.16', '3.6.16,3.6.18'],
  ['a later patch takes its place', '3.6.14', undefined, '3.6.18'],
  ['it was stranded before', '3.5.35', '3.6.16', '3.6.18'],
])('a tenant does not hold up a deploy if %s', async (_name, version, before, after) => {
  expect(await deploy(on(version), before, after)).toMatchObject({ status: 'SUCCESS' });
});

test.each([
  ['its minor version leaves', '3.5.35', '3.5.37,3.6.18', '3.6.18'],
  ['only an earlier patch stays', '3.6.19', '3.6.18,3.6.19', '3.6.18'],
  ['the deployment had no guard', '3.7.3', undefined, '3.6.18'],
])('a deploy is refused and names the tenant if %s', async (_name, version, before, after) => {
  const tenant = on(version);
  const reason = expect.stringContaining(`${tenant.tenantId} (${version})`);
  expect(await deploy(tenant, before, after)).toMatchObject({ status: 'FAILED', reason });
});

test('an unfinished upgrade needs both versions, and a deferred one its target', async () => {
  const upgrading = { ...on('3.7.5'), operation: { kind: 'patch', before: { version: '3.6.18' } } };
  const waiting = { ...on('3.6.18'), deferred: [{ kind: 'patch', wanted: { version: '3.7.5' } }] };
  for (const tenant of [upgrading, waiting])
    for (const left of ['3.6.18', '3.7.5'])
      expect(await deploy(tenant, '3.6.18,3.7.5', left)).toMatchObject({ status: 'FAILED' });
});

test.each([
  ['3.7.5', '2031-01-01', 'FAILED'],
  ['3.7.5', '2029-01-01', 'SUCCESS'],
  ['3.5.37', '2031-01-01', 'SUCCESS'],
])(
  'with a snapshot of %s that is kept until %s, a deploy of 3.6 alone ends as %s',
  async (etcdVersion, until, status) => {
    const backups = [{ key: 'audit', etcdVersion, kept: { name: 'audit', until } }];
    expect(await deploy(on('3.6.18'), '3.5.37,3.6.18,3.7.5', '3.6.18', { backups })).toMatchObject({
      status,
    });
  },
);

test('a hibernated tenant needs the version of its data, whatever its spec says', async () => {
  const tenant = { ...on('3.6.18'), status: { phase: 'hibernated', source: { key: 'last' } } };
  const backups = [{ key: 'last', backupId: 'B1', etcdVersion: '3.7.5' }];
  expect((await deploy(tenant, '3.6.18,3.7.5', '3.6.18', { backups })).reason).toContain(
    'snapshot B1 of 3.7.5',
  );
});

test('the rollback of a refused deploy is accepted', async () => {
  const { physicalId } = await deploy(on('3.6.18'), undefined, '3.6.18');
  const refused = await deploy(on('3.6.18'), '3.6.18', '3.5.37', { id: physicalId });
  const rollback = await deploy(on('3.5.37'), '3.5.37', '3.6.18', { id: refused.physicalId });
  expect([refused.status, rollback.status]).toEqual(['FAILED', 'SUCCESS']);
});
