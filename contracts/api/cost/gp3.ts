import type { SizeClass } from '../../spec/spec.ts';

export interface Gp3Performance {
  readonly iops: number;
  /** MiB/s */
  readonly throughput: number;
}

/**
 * The price of every gp3 volume includes this performance. More can be provisioned, up to 500 IOPS per GiB and
 * 0.25 MiB/s per IOPS (EBS user guide, "General Purpose SSD (gp3) volumes").
 */
export const gp3Baseline: Gp3Performance = { iops: 3_000, throughput: 125 };
const iopsPerGiB = 500;

/**
 * The EBS performance that Fargate sustains for a task with 8 and with 16 vCPU (ECS developer guide, "Performance of
 * Amazon EBS volumes for Fargate on-demand tasks"). A faster volume would only cost more. Up to 4 vCPU, Fargate
 * sustains less throughput than the baseline. The baseline IOPS already permit 750 MiB/s.
 */
const provisioned: Partial<Readonly<Record<SizeClass, Gp3Performance>>> = {
  '2xlarge': { iops: 10_000, throughput: 250 },
  '4xlarge': { iops: 15_000, throughput: 500 },
};

/** The performance of a member's volume. A small volume gets only as many IOPS as gp3 permits for it. */
export function gp3Performance(size: SizeClass, storageGiB: number): Gp3Performance {
  const { iops, throughput } = provisioned[size] ?? gp3Baseline;
  return { iops: Math.max(gp3Baseline.iops, Math.min(iops, iopsPerGiB * storageGiB)), throughput };
}

/** The smallest volume that gets all the IOPS of a size. */
export const storageForAllIopsGiB = (size: SizeClass): number =>
  Math.ceil((provisioned[size] ?? gp3Baseline).iops / iopsPerGiB);
