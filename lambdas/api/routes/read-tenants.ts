import * as z from 'zod';
import { orUnreadable, UnreadableRecordError } from '../../../contracts/lib/errors.ts';
import { holds } from '../authorization.ts';
import { endpoint } from '../endpoint.ts';
import { noQuery, pageQuery, tenantPageSchema, tenantParams } from '../schemas.ts';
import { documentOf, requireTenant } from '../tenant-access.ts';
import { tenantDocumentSchema } from '../tenant-document.ts';

export const getTenant = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}',
  operationId: 'getTenant',
  summary: 'Get a tenant: spec, status, members and current operation',
  description:
    '`requests` says which requests the tenant accepts now, and `cancellations` which open operations can be ' +
    'cancelled. A refused entry has the `code` that the route would return with 409, and a `reason` to show to users.',
  params: tenantParams,
  query: noQuery,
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
  summary: 'List tenants, sorted by name',
  description:
    'The list reflects changes within about a second, and each entry shows the current state of its tenant. With ' +
    'a token, the list contains only the tenants that the token grants access to. A tenant whose record cannot be ' +
    'read is in `unreadable` instead of `items`.',
  params: z.strictObject({}),
  query: pageQuery,
  answers: { 200: { description: 'One page', schema: tenantPageSchema } },
  refusals: [],
  async handle({ query }, { deps, caller }) {
    const { authority } = caller;
    const page = await deps.store.list({
      ...query,
      ...(authority.kind === 'tenants' && { only: (tenantId: string) => holds(authority, tenantId) }),
    });
    const read = async (tenantId: string) => {
      const tenant = await deps.store.get(tenantId);
      return tenant && documentOf(deps, tenant);
    };
    const found = await Promise.all(page.items.map((tenantId) => orUnreadable(read(tenantId))));
    const items = found.flatMap((each) => (each instanceof UnreadableRecordError ? [] : (each ?? [])));
    const unreadable = found.flatMap((each, index) =>
      each instanceof UnreadableRecordError ? [{ tenantId: page.items[index]!, problem: each.message }] : [],
    );
    return { status: 200, body: { ...page, items, ...(unreadable.length > 0 && { unreadable }) } };
  },
});
