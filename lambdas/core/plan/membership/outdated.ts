import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import { clientCasHash } from '../../../../contracts/spec/client-cas.ts';
import type { Cell } from '../../model/cell.ts';
import type { Made, Member } from '../../model/member.ts';
import { limitOf } from '../../model/member-settings.ts';
import type { TenantRecord } from '../../model/tenant.ts';

export type TaskDefinitions = Cell['taskDefinitions'];

/** The launch settings that a member of this tenant should have at this version. */
export const madeFor = (
  { spec }: Pick<TenantRecord, 'spec'>,
  taskDefinitions: TaskDefinitions,
  version: string = spec.version,
): Made => ({
  version,
  size: spec.size,
  storageGiB: spec.storageGiB,
  volume: spec.volume,
  quotaMiB: spec.quotaMiB,
  autoCompaction: spec.autoCompaction,
  maxRequestKiB: spec.maxRequestKiB,
  maxTxnOps: spec.maxTxnOps,
  ...(spec.grpc === 'native' && { grpc: spec.grpc }),
  ...(spec.dnsNames.length > 0 && { dnsNames: fnv1a(spec.dnsNames.toSorted().join()) }),
  ...(spec.clientCas.length > 0 && { clientCas: clientCasHash(spec.clientCas) }),
  taskDefinition: taskDefinitions[spec.volume],
});

/** Fields in which a member differs from the spec. On older records without `made`, only the version is compared. */
export function outdatedFields(
  tenant: TenantRecord,
  member: Member,
  taskDefinitions: TaskDefinitions,
): (keyof Made)[] {
  const wanted = madeFor(tenant, taskDefinitions);
  const { made } = member;
  const { spec } = tenant;
  if (made === undefined) {
    const version = 'seen' in member ? member.seen?.version : undefined;
    return version !== undefined && version !== wanted.version ? ['version'] : [];
  }
  return (Object.keys({ ...wanted, grpc: '', dnsNames: [], clientCas: [] }) as (keyof Made)[]).filter(
    (field) => {
      switch (field) {
        case 'autoCompaction':
          return made[field] !== undefined && !isSameCompaction(made[field], spec.autoCompaction);
        case 'maxRequestKiB':
        case 'maxTxnOps':
          return limitOf(made, field) !== wanted[field];
        default:
          return made[field] !== wanted[field];
      }
    },
  );
}

type Compaction = TenantRecord['spec']['autoCompaction'];

const isSameCompaction = (a: Compaction, b: Compaction): boolean => compactionOf(a) === compactionOf(b);

function compactionOf(wanted: Compaction): string {
  switch (wanted.mode) {
    case 'off':
      return 'off';
    case 'periodic':
      return `${wanted.retentionMinutes} min`;
    case 'revision':
      return `${wanted.retentionRevisions} revisions`;
  }
}

export const isOutdated = (tenant: TenantRecord, member: Member, definitions: TaskDefinitions): boolean =>
  outdatedFields(tenant, member, definitions).length > 0;
