/**
 * What the API says that a tenant is doing, and which requests it accepts. An older control plane says neither. Every
 * button is enabled then, and a dialog shows the refusal when its request is sent.
 */
import { conditionText } from './message.ts';
import type { TenantDocument } from './types.ts';

type Activity = TenantDocument['activity'];
export type TenantRequest = keyof TenantDocument['requests'] | { readonly cancel: string };

/** Why the tenant would refuse the request now. */
export function refusalOf(
  tenant: Partial<TenantDocument> | undefined,
  request: TenantRequest,
): string | undefined {
  const found =
    typeof request === 'string' ? tenant?.requests?.[request] : tenant?.cancellations?.[request.cancel];
  return found?.reason && conditionText(found.reason, Date.now());
}

export const activityOf = ({ activity, phase }: TenantDocument): Activity => activity ?? usualActivity(phase);

export function usualActivity(phase: TenantDocument['phase']): Activity {
  if (phase === 'available' || phase === 'degraded') return 'serving';
  return phase === 'updating' ? 'changing' : phase;
}
