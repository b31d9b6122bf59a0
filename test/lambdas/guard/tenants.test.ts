import { describe, expect, test } from 'vitest';
import { guardTenants } from '../../../lambdas/functions/guard/tenants.ts';
import type { CellRegistration } from '../../../lambdas/model/cell-registration.ts';
import type { CustomResourceEvent } from '../../../lambdas/model/custom-resource.ts';
import { cell } from '../api/world.ts';

const event = (RequestType: string, properties: object = {}) =>
  ({
    RequestType,
    ResponseURL: 'https://cloudformation.example/answer',
    StackId: 'stack',
    RequestId: 'request',
    LogicalResourceId: 'Guard',
    ResourceType: 'Custom::TenantGuard',
    PhysicalResourceId: 'tenant-guard',
    ResourceProperties: { DestroyWithTenants: 'false', ...properties },
    OldResourceProperties: {},
  }) as unknown as CustomResourceEvent;
const tenants = (...names: string[]) => ({
  store: {
    count: async () => names.length,
    list: async ({ limit }: { limit: number }) => ({ items: names.slice(0, limit) }),
    idsInCell: async (cell: string) => (cell === 'c3' ? names : []),
  },
  registry: { list: async (): Promise<CellRegistration[]> => [] },
});

describe('deleting the control plane', () => {
  test('is refused while it has tenants, and the reason names them and says what to do', async () => {
    const seven = tenants('acme', 'beta', 'gamma', 'delta', 'eps', 'zeta', 'eta');
    const answer = await guardTenants(event('Delete'), seven);
    expect(answer.status).toBe('FAILED');
    expect(answer.reason).toMatch(/^7 tenants exist \(acme, beta, gamma, delta, eps, and 2 more\)/);
    expect(answer.reason).toMatch(/nanny delete acme --yes.*-c destroyWithTenants=true/);
    expect((await guardTenants(event('Delete'), tenants('acme'))).reason).toMatch(/^Tenant acme exists/);
  });

  test('proceeds if there are no tenants', async () => {
    expect(await guardTenants(event('Delete'), tenants())).toMatchObject({ status: 'SUCCESS' });
  });

  test('proceeds with destroyWithTenants=true, even if the tenants cannot be counted', async () => {
    const broken = {
      ...tenants(),
      store: {
        ...tenants().store,
        count: () => Promise.reject(new Error('no table')),
        list: () => Promise.reject(),
      },
    };
    const answer = await guardTenants(event('Delete', { DestroyWithTenants: 'true' }), broken);
    expect(answer).toMatchObject({ status: 'SUCCESS' });
  });
});

test.each(['Create', 'Update'])('%s succeeds while there are tenants', async (type) => {
  expect(await guardTenants(event(type), tenants('acme'))).toMatchObject({ status: 'SUCCESS' });
});

describe('removing the join routes of a cell', () => {
  const lowered = event('Update', { CellsWithoutRoutes: 'c2,c3' });
  const withC2 = (closed: boolean) => ({
    ...tenants(),
    registry: { list: async () => [{ cell: { ...cell, id: 'c2', closed }, state: 'complete' as const }] },
  });

  test('is refused while the cell has tenants or takes new ones', async () => {
    expect((await guardTenants(lowered, tenants('acme'))).reason).toMatch(
      /c3.*still has tenants, such as acme/,
    );
    expect((await guardTenants(lowered, withC2(false))).reason).toMatch(
      /still takes new tenants.*c2 to closedCells/,
    );
  });

  test('proceeds once the cell is closed and empty', async () => {
    expect((await guardTenants(lowered, withC2(true))).status).toBe('SUCCESS');
  });
});
