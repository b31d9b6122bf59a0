import * as z from 'zod';
import type { ApiClient } from '../../../client/api/client.ts';
import { requestFor } from '../../../client/api/request.ts';
import { operationSchema } from '../../model/operation.ts';
import type { Stored } from './credentials.ts';
import { lookUp } from './look-up.ts';
import { isBy, type Whose } from './plan.ts';

/** The fields of a tenant document that identify the tenant. */
export const foundSchema = z.object({
  id: z.string(),
  restoredFrom: z.string().nullable(),
  createdAt: z.string(),
});
export type Found = z.infer<typeof foundSchema>;

const operationsSchema = z.object({
  items: z.array(z.object(operationSchema.shape).pick({ kind: true, requestedBy: true })),
});

/** Decides by the secret, which the function keeps for one tenant only. */
function whoseBySecret(tenantId: string, found: Found, stored: Stored | undefined): Whose {
  if (stored?.tenantId !== tenantId) return 'unknown';
  const isSame =
    stored.id !== undefined
      ? [found.id, found.restoredFrom].includes(stored.id)
      : // Older secrets have no id. A certificate is never older than its tenant: a tenant made later is another one.
        found.createdAt <= stored.issuedAt;
  return isSame ? 'own' : 'other';
}

/** The caller that requested the tenant's creation, while that operation is still stored. */
async function creatorOf(tenantId: string, api: ApiClient): Promise<string | undefined> {
  const listed = await lookUp(api, requestFor('listOperations', { tenantId, query: { limit: '100' } }));
  return operationsSchema.parse(listed ?? { items: [] }).items.find(({ kind }) => kind === 'create')
    ?.requestedBy;
}

export async function whoseIs(
  tenantId: string,
  found: Found,
  stored: Stored | undefined,
  { api, roleName }: { readonly api: ApiClient; readonly roleName: string },
): Promise<Whose> {
  const bySecret = whoseBySecret(tenantId, found, stored);
  if (bySecret !== 'unknown') return bySecret;
  return isBy(await creatorOf(tenantId, api), roleName) ? 'own' : 'unknown';
}
