import { expect, test } from 'vitest';
import { guardTeams } from '../../../lambdas/functions/guard/teams.ts';

const properties = (Teams) => ({ ControlPlaneStack: 'control-plane', StateStack: 'state', Teams });

const deploy = (before, after, idsInCell = async () => ['pay-db', 'acme'], PhysicalResourceId = 'earlier') =>
  guardTeams(
    {
      RequestType: 'Update',
      PhysicalResourceId,
      OldResourceProperties: properties(before),
      ResourceProperties: properties(after),
    },
    {
      stacks: { template: async () => ({}), output: async () => 'table' },
      openTable: () => ({
        store: { idsInCell },
        registry: { list: async () => [{ state: 'complete', cell: { id: 'c1' } }] },
      }),
    },
  );

test.each([
  ['the removal of a team without tenants', 'payments=pay-,search=find-', 'payments=pay-'],
  ['a new name', 'payments=pay-', 'billing=pay-'],
  ['another prefix that covers the tenants', 'payments=pay-', 'payments=pay-d'],
  ['a new team for existing tenants', '', 'payments=pay-'],
])('accepts %s', async (_, before, after) => {
  expect(await deploy(before, after)).toMatchObject({ status: 'SUCCESS' });
});

test.each([
  ['the removal of a team with tenants', 'payments=pay-', ''],
  ['a prefix that leaves tenants behind', 'payments=pay-', 'payments=payments-'],
  ['giving the tenants to another team', 'payments=pay-,search=find-', 'search=pay-'],
])('refuses %s, with the steps', async (_, before, after) => {
  expect(await deploy(before, after)).toMatchObject({
    status: 'FAILED',
    reason: expect.stringMatching(
      /from team payments, so nothing was changed: pay-db\. .*nanny delete pay-db/,
    ),
  });
});

test('refuses if the tenants cannot be listed, and never refuses the rollback', async () => {
  const failing = () => Promise.reject(new Error('down'));
  const { physicalId } = await deploy('', 'payments=pay-');
  expect(await deploy('payments=pay-', '', failing, physicalId)).toMatchObject({
    status: 'FAILED',
    physicalId,
  });
  expect(await deploy('search=find-', 'payments=pay-', failing, physicalId)).toMatchObject({
    status: 'SUCCESS',
  });
});
