import { readFileSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { release } from '../../../contracts/release.ts';
import { guardRelease } from '../../../lambdas/functions/release-guard/guard.ts';
import type { World } from '../../fakes/sim/world.ts';
import { created } from '../features/membership/support.ts';

let world: World;
beforeEach(async () => {
  world = await created();
});

const templateOf = (version) => ({
  Resources: { Api: { Properties: { Tags: [{ Key: 'etcd-nanny:version', Value: version }] } } },
});

/** @param reported the release that the members have reported @param taskDefinitions those of the deployed release */
async function deploy({ deployed, reported, taskDefinitions = world.cell.taskDefinitions, event = {} }) {
  const tenant = structuredClone(await world.store.get('acme'));
  for (const { seen } of Object.values(tenant.members)) seen.release = reported;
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
const newer = { ebs: 'arn:ebs:9', ephemeral: 'arn:ephemeral:9' };

test("nannies report the package's release, and the record has it", async () => {
  const { version } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'));
  expect(version.split('.').slice(0, 2).join('.')).toBe(release);
  const { members } = await world.store.get('acme');
  expect(Object.values(members).map(({ seen }) => seen.release)).toEqual([release, release, release]);
});

test.each([
  ['a first deploy', {}],
  ['members that release 0.7 has started', { deployed: '0.7.0' }],
  ['newer members after a rollback', { deployed: '0.7.0', reported: '0.8', taskDefinitions: newer }],
  ['members of 0.7 that have passed the guard before', { deployed: '0.8.0', taskDefinitions: newer }],
  [
    'the rollback of its own stack',
    { deployed: '0.6.0', event: { RequestType: 'Delete', PhysicalResourceId: 'x' } },
  ],
])('accepts %s', async (_, deployment) => {
  expect(await deploy(deployment)).toMatchObject({ status: 'SUCCESS' });
});

test.each([
  ['stacks of 0.6', { deployed: '0.6.0' }, /runs release 0\.6, .* Deploy release 0\.7 first/],
  [
    'members from before 0.7 was deployed',
    { deployed: '0.7.0', taskDefinitions: newer },
    /: acme\. .* "nanny fleet patch --version 3\.6"/,
  ],
  ['members that report an older release', { deployed: '0.8.0', reported: '0.6' }, /: acme\./],
  ['stacks whose release is unknown', { deployed: 'none' }, /cannot be checked, so nothing was changed/],
])('refuses %s', async (_, deployment, reason) => {
  expect(await deploy(deployment)).toMatchObject({ status: 'FAILED', reason: expect.stringMatching(reason) });
});
