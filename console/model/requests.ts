import { conditionText } from './message.ts';
import type { TenantDocument } from './types.ts';

export type TenantRequest = keyof TenantDocument['requests'] | { readonly cancel: string };

/** Why the tenant would refuse the request now. */
export function refusalOf(tenant: TenantDocument | undefined, request: TenantRequest): string | undefined {
  const found =
    typeof request === 'string' ? tenant?.requests[request] : tenant?.cancellations[request.cancel];
  return found?.reason && conditionText(found.reason, Date.now());
}
