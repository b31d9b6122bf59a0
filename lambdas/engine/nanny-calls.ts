import { ControlPlaneError, LeaseLostError } from '../../contracts/lib/errors.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { NannyTarget } from './ports/nanny.ts';
import { notYet, type Outcome } from './step-handler.ts';

/** The nanny of the member `name`, if that member is a voter. */
export function targetOf(tenant: TenantRecord, name: string): NannyTarget | undefined {
  const member = tenant.members[name];
  return member?.state === 'voting' ? { tenant, ip: member.ip } : undefined;
}

export const fencingTokenOf = (tenant: TenantRecord): number => tenant.lease?.fence ?? tenant.fence;

export async function attempt<T extends Outcome | undefined>(call: () => Promise<T>): Promise<T | Outcome> {
  try {
    return await call();
  } catch (error) {
    if (error instanceof LeaseLostError) throw error;
    if (error instanceof ControlPlaneError && error.retryable) return notYet(error.message);
    throw error;
  }
}
