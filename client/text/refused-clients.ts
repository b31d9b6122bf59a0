import type { ApiClient } from '../api/client.ts';
import type { TenantDocument } from '../api/documents.ts';

/**
 * The tenant's refused clients, with the keys of denied writes if the caller may read keys. For other callers, and if the
 * log cannot be read now, they are those of the document.
 */
export async function refusedClientsWithKeys(
  api: Pick<ApiClient, 'call'>,
  { tenantId, refusedClients = [] }: TenantDocument,
): Promise<NonNullable<TenantDocument['refusedClients']>> {
  if (!refusedClients.some(({ reason }) => reason === 'write-denied')) return refusedClients;
  const answer = await api.call('getRefusedClients', { tenantId }).catch(() => undefined);
  return answer?.refusedClients ?? refusedClients;
}
