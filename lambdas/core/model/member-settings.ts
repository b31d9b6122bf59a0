import type { EtcdSettings } from '../../../contracts/etcd/flags.ts';
import { requestLimits, type TenantSpec } from '../../../contracts/spec/spec.ts';
import type { Made } from './member.ts';

/** The settings that a member was launched with. The spec may differ while an operation replaces members one by one. */
export const settingsOf = (spec: TenantSpec, made: Made | undefined): EtcdSettings => ({
  size: made?.size ?? spec.size,
  quotaMiB: made?.quotaMiB ?? spec.quotaMiB,
  autoCompaction: made?.autoCompaction ?? spec.autoCompaction,
  maxRequestKiB: made === undefined ? spec.maxRequestKiB : limitOf(made, 'maxRequestKiB'),
  maxTxnOps: made === undefined ? spec.maxTxnOps : limitOf(made, 'maxTxnOps'),
  grpc: made === undefined ? spec.grpc : (made.grpc ?? 'shared'),
});

/** Older members have no such limit on record: they run with etcd's defaults. */
export const limitOf = (made: Made, field: keyof typeof requestLimits): number =>
  made[field] ?? requestLimits[field].least;
