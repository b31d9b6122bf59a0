import type { ApiClient } from '../../../client/api/client.ts';
import type { RequestFor } from '../../../client/api/request.ts';
import { ApiRefusal } from '../../adapters/tenant-api-client.ts';

/** Undefined if the resource does not exist. */
export async function lookUp<T>(api: ApiClient, request: RequestFor<T>): Promise<T | undefined> {
  try {
    return await api.call(request);
  } catch (error) {
    if (error instanceof ApiRefusal && error.code === 'not-found') return undefined;
    throw error;
  }
}
