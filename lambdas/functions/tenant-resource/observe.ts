import * as z from 'zod';
import type { ApiClient } from '../../../client/api/client.ts';
import { requestFor } from '../../../client/api/request.ts';
import { departureSchema } from '../../../contracts/api/migration/departure.ts';
import { ApiRefusal } from '../../adapters/tenant-api-client.ts';
import { tenantDocumentSchema } from '../../api-kit/tenant-document.ts';
import { operationSchema } from '../../model/operation.ts';
import { stackResourceSchema } from '../../model/record/stack-resource.ts';
import { accessSchema } from './client-user.ts';
import { lookUp } from './look-up.ts';
import { type Ask, awaitedOperation, isNew, type Observed, type Progress } from './plan.ts';

/** Only the fields that the plan uses, so that a newer control plane may return more. */
const tenantSchema = z
  .object(tenantDocumentSchema.shape)
  .pick({ phase: true, reason: true, createdAt: true, id: true, restoredFrom: true })
  .extend({
    stackResources: z.array(z.object(stackResourceSchema.shape)),
    departure: z.object(departureSchema.shape).nullish(),
    operation: z
      .object({
        operationId: z.string(),
        kind: z.string(),
        state: z.string(),
        message: z.string(),
        startsAt: z.string().optional(),
      })
      .nullable(),
    aside: z.array(z.object({ operationId: z.string() })),
    remediation: z.object({ message: z.string() }).nullable(),
    spec: accessSchema,
  });

const operationsSchema = z.object({
  items: z.array(
    z.object(operationSchema.shape).pick({
      operationId: true,
      kind: true,
      state: true,
      message: true,
      requestedBy: true,
      createdAt: true,
    }),
  ),
});

/** Reads the tenant and, if the plan needs them, its operations. */
export async function observe(ask: Ask, progress: Progress, api: ApiClient): Promise<Observed> {
  const tenantId = ask.kind === 'delete' ? ask.physicalId : ask.wanted.tenantId;
  const found = await api.call('getTenant', { tenantId }).catch((error: unknown) => {
    if (error instanceof ApiRefusal && error.code === 'not-found') return error;
    throw error;
  });
  if (found instanceof ApiRefusal) return found.movedTo ? { movedTo: found.movedTo } : {};
  const tenant = tenantSchema.parse(found) as unknown as NonNullable<Observed['tenant']>;
  const needsCreator = isNew(ask) && !progress.created;
  const needsOperation = progress.operationId !== undefined && awaitedOperation(tenant, progress) === null;
  if (!needsCreator && !needsOperation) return { tenant };
  const listed = await lookUp(api, requestFor('listOperations', { tenantId, query: { limit: '100' } }));
  const { items: operations } = operationsSchema.parse(listed ?? { items: [] });
  const tracked = operations.find(({ operationId }) => operationId === progress.operationId);
  // The newest come first: if a deleted tenant of this name is listed too, its creation is further down.
  const creation = operations.find(({ kind }) => kind === 'create');
  return {
    tenant,
    ...(creation ? { creator: creation.requestedBy } : {}),
    ...(tracked ? { tracked } : {}),
  };
}
