import * as z from 'zod';
import {
  chosenEndpoints,
  connectionSchema,
  credentialFilesIn,
  endpointChoices,
  type PresentConnection,
  withDnsName,
} from '../../../../../contracts/api/connection/connection.ts';
import { connectionFormats } from '../../../../../contracts/api/connection/formats.ts';
import { renderConnection } from '../../../../../contracts/api/connection/render.ts';
import { clientUrl, httpOf } from '../../../../../contracts/etcd/addresses.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { requireAccepted } from '../../../../api-kit/refusals.ts';
import { cellOf, requireTenant } from '../../../../api-kit/tenant-access.ts';
import { clusterIdOf, dnsNameOf, endpointsOf } from '../../../../api-kit/tenant-document.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

export const getConnection = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/connection',
  operationId: 'getConnection',
  schemaNames: { response: 'Connection' },
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'Get the connection details for clients',
  description:
    '`format=json` (the default) returns the document below. The other formats return the same details as ' +
    'text/plain client configuration, which refers to the files ca.pem, client.pem and client-key.pem in the ' +
    "folder `dir`, and uses the client's default key path. " +
    'By default, `endpoints` contains the stable DNS name of the tenant. `endpoints=members` ' +
    'returns the current member addresses instead. Each address stops working when a repair, resize or upgrade ' +
    'replaces its member. `endpoints=own` uses the first name in `spec.dnsNames`, which survives a failover.',
  query: z.strictObject({
    format: z.enum(connectionFormats).default('json'),
    endpoints: z.enum(endpointChoices).default('dns'),
    dir: z
      .string()
      .regex(/^[\x20-\x7e]{1,256}$/, 'must be 1 to 256 printable ASCII characters')
      .optional(),
  }),
  answers: { 200: { description: 'The connection', schema: connectionSchema } },
  refusals: [404, 409],
  async handle({ params, query }, { deps }) {
    const tenant = await requireTenant(deps, params.tenantId);
    const present = connectionOf(deps, tenant);
    const connection = query.endpoints === 'own' ? withDnsName(present, ownNameOf(tenant)) : present;
    // These fields are only for rendering. The response must not get new fields (see `connectionSchema`).
    const { memberEndpoints: _, httpPort: _port, hasCellEndpoint: _has, ...document } = connection;
    const body = { ...document, endpoints: chosenEndpoints(connection, query.endpoints) };
    if (query.format === 'json') return { status: 200, body };
    const files = credentialFilesIn((query.dir ?? '').replace(/(?<=.)\/+$/, ''));
    const text = renderConnection(connection, query.format, files, query.endpoints);
    return { status: 200, body, text };
  },
});

function ownNameOf({ tenantId, spec }: TenantRecord): string {
  const [name] = spec.dnsNames;
  if (name !== undefined) return name;
  throw new ApiError(
    'conflict',
    `Tenant "${tenantId}" has no DNS name of your own. Add one to spec.dnsNames.`,
  );
}

/** @throws ApiError while there is no cluster yet */
export function connectionOf(deps: ApiDeps, tenant: TenantRecord): PresentConnection {
  requireAccepted(tenant, 'connect');
  const cell = cellOf(deps, tenant);
  const dnsName = dnsNameOf(tenant.tenantId, cell);
  return {
    tenantId: tenant.tenantId,
    endpoints: [clientUrl(dnsName)],
    dnsName,
    caBundle: tenant.pki!.caBundle,
    clusterId: clusterIdOf(tenant)!,
    memberEndpoints: endpointsOf(tenant),
    ...httpOf(tenant.spec),
    ...(cell.endpoint && { hasCellEndpoint: true }),
  };
}
