import { readFileSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { release } from '../../../contracts/release.ts';
import { guardRelease } from '../../../lambdas/functions/guard/release.ts';
import type { World } from '../../fakes/sim/world.ts';
import { created } from '../features/membership/support.ts';

let world: World;
beforeEach(async () => {
  world = await created();
});

const templateOf = (version) => ({
  Resources: { Api: { Properties: { Tags: [{ Key: 'etcd-nanny:version', Value: version }] } } },
});

/** @param members their fields in the record @param taskDefinitions those of the deployed release */
async function deploy({
  deployed,
  members = {},
  taskDefinitions = world.cell.taskDefinitions,
  tenant: fields = {},
  event = {},
}) {
  const tenant = { ...structuredClone(await world.store.get('acme')), ...fields };
  for (const member of Object.values(tenant.members)) Object.assign(member, members);
  const ResourceProperties = { ControlPlaneStack: 'control-plane', StateStack: 'state' };
  return guardRelease(
    { RequestType: 'Create', ResourceProperties, ...event },
    {
      stacks: { template: async () => deployed && templateOf(deployed), output: async () => 'table' },
      openTable: () => ({
        store: { idsInCell: async () => ['acme'], get: async () => tenant },
        registry: { list: async () => [{ state: 'complete', cell: { id: world.cell.id, taskDefinitions } }] },
      }),
    },
  );
}
const reporting = (release) => ({ seen: { healthy: true, release } });
const unseen = { seen: undefined };
const unreachable = { seen: { healthy: false } };
const newer = { ebs: 'arn:ebs:9', ephemeral: 'arn:ephemeral:9' };

test("nannies report the package's release, and the record has it", async () => {
  const { version } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'));
  expect(version.split('.').slice(0, 2).join('.')).toBe(release);
  const { members } = await world.store.get('acme');
  expect(Object.values(members).map(({ seen }) => seen.release)).toEqual([release, release, release]);
});

test.each([
  ['a first deploy', {}],
  [
    'members of the previous release',
    { deployed: '0.8.0', members: reporting('0.8'), taskDefinitions: newer },
  ],
  [
    'newer members after a rollback',
    { deployed: '0.8.0', members: reporting('0.9'), taskDefinitions: newer },
  ],
  ['new members that the deployed release has started', { deployed: '0.8.0', members: unseen }],
  ['unreachable members that the deployed release has started', { deployed: '0.8.0', members: unreachable }],
  ['a hibernated tenant', { deployed: '0.8.0', tenant: { members: {} }, taskDefinitions: newer }],
  [
    'the rollback of its own stack',
    { deployed: '0.7.0', event: { RequestType: 'Delete', PhysicalResourceId: 'x' } },
  ],
])('accepts %s', async (_, deployment) => {
  expect(await deploy(deployment)).toMatchObject({ status: 'SUCCESS' });
});

test.each([
  ['stacks of 0.7', { deployed: '0.7.0' }, /runs release 0\.7, .* Deploy release 0\.8 first/],
  [
    'members that answer without a release',
    { deployed: '0.8.0', members: reporting(undefined) },
    /: acme\. .* "nanny fleet patch --version 3\.6"/,
  ],
  ['members that report an older release', { deployed: '0.8.0', members: reporting('0.7') }, /: acme\./],
  [
    'new members with an earlier image',
    { deployed: '0.8.0', members: unseen, taskDefinitions: newer },
    /: acme\./,
  ],
  [
    'unreachable members with an earlier image',
    { deployed: '0.8.0', members: unreachable, taskDefinitions: newer },
    /: acme\./,
  ],
  ['stacks whose release is unknown', { deployed: 'none' }, /cannot be checked, so nothing was changed/],
])('refuses %s', async (_, deployment, reason) => {
  expect(await deploy(deployment)).toMatchObject({ status: 'FAILED', reason: expect.stringMatching(reason) });
});
