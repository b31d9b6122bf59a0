import { storageForAllIopsGiB } from '../../contracts/api/cost/gp3.ts';
import { type SizeClass, sizeClasses, sizesInOrder, type TenantSpec } from '../../contracts/spec/spec.ts';

export interface KubernetesLoad {
  readonly nodes: number;
  /** Everything that `kubectl get` could list, all kinds and namespaces together, without events. */
  readonly objects?: number;
}

type Size = Pick<TenantSpec, 'size' | 'quotaMiB' | 'storageGiB'>;

/**
 * etcd's own examples (etcd.io, op-guide/hardware, "Example hardware configurations"): 2 vCPU for 50 nodes, 4 for 250, 8 for
 * 1,000 and 16 for 3,000. Below 50 nodes the same 25 nodes a vCPU. Sizes with 0.25 vCPU are never chosen, because they
 * have little CPU to spare for bursts and snapshots (docs/guides/sizing.md).
 */
const nodesOf: Readonly<Record<SizeClass, number>> = {
  micro: 0,
  mini: 0,
  small: 12,
  medium: 25,
  large: 50,
  xlarge: 250,
  '2xlarge': 1_000,
  '4xlarge': 3_000,
};
/** The same examples: 100 MB for 50 nodes. */
const mebibytesPerNode = 2;
/** Estimated: a pod of a few containers is 3 to 10 KB in protobuf, most other kinds are smaller. */
const kibibytesPerObject = 10;
/** Estimated: old revisions until they are compacted, and free pages that bbolt keeps. */
const spare = 4;
const quotasMiB = [2048, 4096, 8192] as const;
/** Disk for each quota, which needs at least 2.2 × quota + 0.5 GiB. */
const storageGiB: Readonly<Record<(typeof quotasMiB)[number], number>> = { 2048: 10, 4096: 10, 8192: 20 };

const diskFor = (size: SizeClass, quotaMiB: (typeof quotasMiB)[number]): number =>
  Math.max(storageGiB[quotaMiB], storageForAllIopsGiB(size));

export interface SizeAdvice extends Size {
  /** For the user: the load is too large for every size class or quota. */
  readonly warnings: readonly string[];
}

export function sizeFor({ nodes, objects = 0 }: KubernetesLoad): SizeAdvice {
  const dataMiB = Math.max(nodes * mebibytesPerNode, (objects * kibibytesPerObject) / 1024);
  const fits = (size: SizeClass): boolean =>
    // A slow start of Kubernetes lists everything at once: the data should fit into half of the memory.
    nodesOf[size] > 0 && nodes <= nodesOf[size] && 2 * dataMiB <= sizeClasses[size].memory;
  const size = sizesInOrder.find(fits);
  const quotaMiB = quotasMiB.find((quota) => spare * dataMiB <= quota);
  const warnings = [
    ...(size === undefined
      ? [
          `${nodes} nodes may need more than the largest size class (4xlarge: 16 vCPU, 64 GB) has. Test with your load; --events moves part of it to a second tenant.`,
        ]
      : []),
    ...(quotaMiB === undefined
      ? [`About ${Math.round(dataMiB)} MiB of objects leave little room below the largest quota, 8 GiB.`]
      : []),
  ];
  const quota = quotaMiB ?? 8192;
  const chosen = size ?? '4xlarge';
  return { size: chosen, quotaMiB: quota, storageGiB: diskFor(chosen, quota), warnings };
}

/**
 * Events are many small writes that live for an hour (--event-ttl). None of them is worth a restore: backups are as rare
 * as they can be.
 */
export const eventsSpec = (load: KubernetesLoad) => {
  const { size } = sizeFor({ nodes: Math.ceil(load.nodes / 2) });
  return {
    size,
    quotaMiB: 2048,
    storageGiB: diskFor(size, 2048),
    backup: { intervalMinutes: 1440, pointInTimeHours: 1, drillHours: 168 },
  } as const;
};

export interface Difference {
  readonly field: 'autoCompaction' | keyof Size;
  readonly from: unknown;
  readonly to: unknown;
}

/** Fields in which an existing tenant has less than Kubernetes needs. Without `wanted` only compaction counts. */
export function differences(spec: TenantSpec, wanted: Size | undefined): Difference[] {
  const found: Difference[] = [];
  if (spec.autoCompaction.mode !== 'off') {
    found.push({ field: 'autoCompaction', from: spec.autoCompaction, to: { mode: 'off' } });
  }
  if (wanted === undefined) return found;
  if (sizesInOrder.indexOf(spec.size) < sizesInOrder.indexOf(wanted.size)) {
    found.push({ field: 'size', from: spec.size, to: wanted.size });
  }
  for (const field of ['quotaMiB', 'storageGiB'] as const) {
    if (spec[field] < wanted[field]) found.push({ field, from: spec[field], to: wanted[field] });
  }
  return found;
}
