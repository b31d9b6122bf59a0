import * as z from 'zod';
import { NotFoundError } from '../../../../../contracts/lib/errors.ts';
import { tenantIdSchema } from '../../../../../contracts/spec/names.ts';
import { withDeletionProgress } from '../../../../api-kit/deletion-progress.ts';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { operationPageSchema, pageQuery, timelinePageSchema } from '../../../../api-kit/schemas.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import { type Operation, operationSchema, type TimelineEvent } from '../../../../model/operation.ts';
import type { Page } from '../../../../model/page.ts';
import { isOf, ownPart } from '../../../../model/tenant-identity.ts';
import { reportedOperation } from '../steps/orphaned.ts';

/**
 * The id of the current tenant of this name, or of the most recently deleted one while its tombstone is kept.
 */
async function resolveId({ deps: { store } }: Context, tenantId: string): Promise<string | undefined> {
  const tenant = await store.get(tenantId);
  return tenant ? tenant.id : (await store.getTombstone(tenantId))?.id;
}

/**
 * Removes from a page the entries of earlier tenants of the same name. History outlives its tenant, so the answer is
 * 404 only if the first page is empty and the tenant does not exist.
 */
async function ownHistory<T extends Operation | TimelineEvent>(
  context: Context,
  tenantId: string,
  all: Page<T>,
  isFirstPage: boolean,
): Promise<Page<T>> {
  const page = ownPart(all, await resolveId(context, tenantId));
  if (isFirstPage && page.items.length === 0) await requireTenant(context.deps, tenantId);
  return page;
}

/** Shows an open operation as failed if the tenant's record no longer lists it, because nothing will continue it. */
async function reported(
  { deps: { store, clock } }: Context,
  tenantId: string,
  operations: readonly Operation[],
): Promise<readonly Operation[]> {
  if (operations.every(({ endedAt }) => endedAt !== undefined)) return operations;
  const tenant = await store.get(tenantId);
  const now = clock.now();
  return Promise.all(
    operations.map((each) => reportedOperation(store, withDeletionProgress(each, tenant, now), tenant, now)),
  );
}

export const listOperations = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/operations',
  operationId: 'listOperations',
  schemaNames: { response: 'OperationPage' },
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'List the operations of a tenant, newest first',
  query: pageQuery,
  answers: { 200: { description: 'One page', schema: operationPageSchema } },
  refusals: [404],
  async handle({ params: { tenantId }, query }, context) {
    const all = await context.deps.store.listOperations(tenantId, query);
    const page = await ownHistory(context, tenantId, all, query.cursor === undefined);
    return { status: 200, body: { ...page, items: await reported(context, tenantId, page.items) } };
  },
});

export const operationParams = z.strictObject({
  tenantId: tenantIdSchema,
  operationId: z.string().regex(/^[0-9A-Za-z-]{1,64}$/, 'is not an operation id'),
});

/** @throws NotFoundError also if the operation belongs to a deleted tenant of the same name */
export async function ownOperation(
  context: Context,
  tenantId: string,
  operationId: string,
): Promise<Operation> {
  const operation = await context.deps.store.getOperation(tenantId, operationId);
  const id = operation && (await resolveId(context, tenantId));
  if (operation && (id === undefined || isOf(id, operation))) return operation;
  throw new NotFoundError(
    `Tenant "${tenantId}" has no operation "${operationId}". GET /v1/tenants/${tenantId}/operations lists them.`,
  );
}

export const getOperation = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/operations/{operationId}',
  operationId: 'getOperation',
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'Get an operation and its steps',
  params: operationParams,
  answers: { 200: { description: 'The operation', schema: operationSchema } },
  refusals: [404],
  async handle({ params: { tenantId, operationId } }, context) {
    const [body] = await reported(context, tenantId, [await ownOperation(context, tenantId, operationId)]);
    return { status: 200, body };
  },
});

export const getTimeline = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/timeline',
  operationId: 'getTimeline',
  schemaNames: { response: 'TimelinePage' },
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'List timeline events (observations, decisions, actions and refusals), newest first',
  query: pageQuery,
  answers: { 200: { description: 'One page', schema: timelinePageSchema } },
  refusals: [404],
  async handle({ params: { tenantId }, query }, context) {
    const page = await context.deps.store.listEvents(tenantId, query);
    return { status: 200, body: await ownHistory(context, tenantId, page, query.cursor === undefined) };
  },
});
