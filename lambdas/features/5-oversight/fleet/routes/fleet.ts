import { endpoint } from '../../../../api-kit/endpoint.ts';
import { fleetSchema } from '../../../../api-kit/schemas.ts';
import { loadOf } from '../../../../model/reservation.ts';

export const getFleet = endpoint({
  method: 'get',
  path: '/v1/fleet',
  operationId: 'getFleet',
  schemaNames: { response: 'Fleet' },
  access: { role: 'viewer', scope: 'deployment' },
  summary: 'Get the capacity and usage of the deployment and its cells',
  answers: { 200: { description: 'The fleet', schema: fleetSchema } },
  refusals: [],
  async handle(_input, { deps }) {
    const { maxTenants, maxTenantsPerCell } = deps;
    const cells = await Promise.all(
      deps.cells.map(async ({ id, closed }) => ({
        cell: id,
        ...loadOf(await deps.store.reservations(id)),
        maxTenantsPerCell,
        ...(closed && { closed }),
      })),
    );
    const tenants = cells.reduce((sum, cell) => sum + cell.tenants, 0);
    return { status: 200, body: { tenants, maxTenants, cells } };
  },
});
