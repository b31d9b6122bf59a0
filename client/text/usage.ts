import { describeBytes } from '../../contracts/api/amounts.ts';
import type { TenantDocument } from '../api/documents.ts';

type Usage = Pick<NonNullable<TenantDocument['usage']>, 'sizeBytes' | 'quotaBytes'>;

export const quotaPercent = ({ sizeBytes, quotaBytes }: Usage): number =>
  Math.round((sizeBytes / quotaBytes) * 100);

/** `310.5 MiB of 2.0 GiB (15 %)`. */
export const usageText = (usage: Usage): string =>
  `${describeBytes(usage.sizeBytes)} of ${describeBytes(usage.quotaBytes)} (${quotaPercent(usage)} %)`;

/** etcd's alarms, then those of CloudWatch. */
export const firingAlarms = ({ alarms }: Pick<TenantDocument, 'alarms'>): string[] => [
  ...(alarms.etcd ?? []),
  ...(alarms.cloudWatch ?? []),
];

/** `NOSPACE, space`; `none`; or `unknown` while no alarm is known to fire and CloudWatch has not been read. */
export const alarmsText = (tenant: Pick<TenantDocument, 'alarms'>): string =>
  firingAlarms(tenant).join(', ') || (tenant.alarms.cloudWatch ? 'none' : 'unknown');
