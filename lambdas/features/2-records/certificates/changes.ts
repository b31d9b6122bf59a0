import { without } from '../../../model/part.ts';
import type { Pki } from '../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** A second CA would split the members, so the first one that is saved wins. */
export const withFirstCa = (tenant: TenantRecord, pki: Pki): TenantRecord | undefined =>
  tenant.pki === undefined ? { ...tenant, pki } : undefined;

/** Asks for a rotation that waits for clients. */
export const withRotationWanted = (tenant: TenantRecord, reason: string, now: Date): TenantRecord => ({
  ...tenant,
  pki: {
    ...tenant.pki!,
    rollover: { phase: 'wanted', since: now.toISOString(), reason, immediately: false },
  },
});

export const withoutRotation = (tenant: TenantRecord): TenantRecord => ({
  ...tenant,
  pki: without(tenant.pki!, 'rollover'),
});

/** For a rebuilt record, whose members may know a higher number than its own. */
export function withListNumber(tenant: TenantRecord, number: number, now: Date): TenantRecord {
  const revoked = { certificates: {}, since: now.toISOString(), ...tenant.pki!.revoked, number };
  return { ...tenant, pki: { ...tenant.pki!, revoked } };
}
