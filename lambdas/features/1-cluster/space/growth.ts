// Decides how far a repair raises the quota of a database that is nearly full.

import type { TenantSpec } from '../../../../contracts/spec/spec.ts';
import { disarmShare, quotaLimitMiB } from './observe.ts';

type Limits = Pick<TenantSpec, 'quotaMiB' | 'storageGiB' | 'autoQuotaMiB'>;

/**
 * The quota for a database that fills this share of its present one. Undefined if neither the disk nor `autoQuotaMiB`
 * allows a quota that would give it room.
 */
export function nextQuotaMiB(
  { quotaMiB, storageGiB, autoQuotaMiB = Infinity }: Limits,
  share: number,
): number | undefined {
  // The database should fill at most 70 % of the new quota, and the quota should grow by at least a quarter.
  const wanted = Math.max(Math.ceil((share * quotaMiB) / 0.7), Math.ceil(quotaMiB * 1.25));
  const next = Math.min(quotaLimitMiB(storageGiB), autoQuotaMiB, wanted);
  // A quota helps only if the database then fills less than `disarmShare` of it, so that the alarm NOSPACE can be
  // disarmed.
  return next * disarmShare > share * quotaMiB && next > quotaMiB ? next : undefined;
}

/** The cause and the remedies, if only `autoQuotaMiB` keeps the quota from growing. */
export function describeCeiling(tenantId: string, spec: Limits, share: number): string | undefined {
  const needed = nextQuotaMiB({ ...spec, autoQuotaMiB: undefined }, share);
  if (needed === undefined || nextQuotaMiB(spec, share) !== undefined) return undefined;
  const cause =
    spec.autoQuotaMiB === 0
      ? 'automatic growth of the quota is off (autoQuotaMiB)'
      : `automatic growth of the quota is limited to ${spec.autoQuotaMiB} MiB (autoQuotaMiB)`;
  return `${cause}: delete keys, or allow more with "nanny update ${tenantId} --auto-quota ${needed}MiB"`;
}
