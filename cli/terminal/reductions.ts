import { changedFields, type SpecInput } from '../../contracts/api/requests/spec-input.ts';
import { compareVersions } from '../../contracts/lib/version-order.ts';
import { sizesInOrder } from '../../contracts/spec/sizes.ts';
import type { FieldName, TenantSpec } from '../../contracts/spec/spec.ts';

type Rules = {
  readonly [Name in FieldName]?: (wanted: NonNullable<SpecInput[Name]>, before: TenantSpec[Name]) => boolean;
};

const isHigher = (wanted: number, before: number): boolean => wanted > before;
const keepsAll = (wanted: readonly string[], before: readonly string[] = []): boolean =>
  before.every((entry) => wanted.includes(entry));
const always = (): boolean => true;

/** The changes that take nothing away. Every other change counts as a reduction, also that of a field added later. */
const harmless: Rules = {
  members: isHigher,
  storageGiB: isHigher,
  quotaMiB: isHigher,
  maxRequestKiB: isHigher,
  maxTxnOps: isHigher,
  monthlyBackups: isHigher,
  quorumLossConfirmSeconds: isHigher,
  unreachableSeconds: isHigher,
  zoneOutageHoldMinutes: isHigher,
  clientRefreshSeconds: isHigher,
  dnsNames: keepsAll,
  clientCas: keepsAll,
  maintenanceWindow: always,
  size: (wanted, before) => sizesInOrder.indexOf(wanted) > sizesInOrder.indexOf(before),
  version: (wanted, before) => compareVersions(wanted, before) > 0,
  volume: (wanted) => wanted === 'ebs',
  deletionProtection: (wanted) => wanted,
  auth: (wanted) => wanted === 'on',
  recovery: (wanted) => wanted === 'approve',
  labels: (wanted, before = {}) => Object.entries(before).every(([key, value]) => wanted[key] === value),
  backup: (wanted, before) =>
    (wanted.pointInTimeHours ?? before.pointInTimeHours) >= before.pointInTimeHours &&
    (wanted.intervalMinutes ?? before.intervalMinutes) <= before.intervalMinutes,
};

/** The fields whose change may cost the tenant members, capacity, history, backups, labels or a protection. */
export const reducedFields = (wanted: SpecInput, before: TenantSpec): FieldName[] =>
  changedFields(wanted, before).filter(
    (name) => wanted[name] === null || !harmless[name]?.(wanted[name] as never, before[name] as never),
  );
