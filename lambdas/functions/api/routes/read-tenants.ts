import { endpoint } from '../../../api-kit/endpoint.ts';
import { pageQuery, tenantPageSchema } from '../../../api-kit/schemas.ts';
import { documentOf, requireTenant } from '../../../api-kit/tenant-access.ts';
import { tenantDocumentSchema } from '../../../api-kit/tenant-document.ts';
import { readTenantPage } from '../../../api-kit/tenant-page.ts';

export const getTenant = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}',
  operationId: 'getTenant',
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'Get a tenant: spec, status, members and current operation',
  description:
    '`requests` says which requests the tenant accepts now, and `cancellations` which open operations can be ' +
    'cancelled. A refused entry has the `code` that the route would return with 409, and a `reason` to show to users.',
  answers: { 200: { description: 'The tenant', schema: tenantDocumentSchema } },
  refusals: [404],
  async handle({ params }, { deps }) {
    return { status: 200, body: await documentOf(deps, await requireTenant(deps, params.tenantId)) };
  },
});

export const listTenants = endpoint({
  method: 'get',
  path: '/v1/tenants',
  operationId: 'listTenants',
  schemaNames: { response: 'TenantPage' },
  access: {
    role: 'viewer',
    scope: 'filtered',
    forTeam: { operationId: 'listTeamTenants', summary: "List a team's tenants, sorted by name" },
  },
  summary: 'List tenants, sorted by name',
  description:
    'The list reflects changes within about a second, and each entry shows the current state of its tenant. With ' +
    'a token, the list contains only the tenants that the token grants access to. A tenant whose record cannot be ' +
    'read is in `unreadable` instead of `items`.',
  query: pageQuery,
  answers: { 200: { description: 'One page', schema: tenantPageSchema } },
  refusals: [],
  async handle({ query }, context) {
    return {
      status: 200,
      body: await readTenantPage(context, query, (tenant) => documentOf(context.deps, tenant)),
    };
  },
});
