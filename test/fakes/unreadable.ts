import { UnreadableRecordError } from '../../contracts/lib/errors.ts';
import type { TenantStore } from '../../lambdas/engine/ports/tenant-store.ts';

/** Makes reads of one tenant fail as they do for an unreadable item. @returns a function that ends the fault */
export function makeUnreadable(store: Pick<TenantStore, 'get'>, tenantId: string): () => void {
  const get = store.get.bind(store);
  const error = new UnreadableRecordError(
    `The stored item TENANT#${tenantId} is not readable (status.phase).`,
  );
  store.get = (name) => (name === tenantId ? Promise.reject(error) : get(name));
  return () => Object.assign(store, { get });
}
