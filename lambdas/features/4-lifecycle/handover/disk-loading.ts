// Estimates how long a recovery needs to read the disks of lost members: each disk is copied to an EBS snapshot, which
// a worker task then opens. When the estimate is exceeded, an operator is asked whether to skip the disks
// (plan/risks.ts).

import type { KeptDisk } from '../../../model/disk.ts';
import type { Listing } from '../../../model/record/handover.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/**
 * The rate at which EBS loads a snapshot into a worker's volume, MiB/s. Without a provisioned rate, blocks are fetched
 * when they are first read, at about 5 MiB/s in one report, and this rate costs about $0.0024 per GiB of the snapshot
 * (github-aws-runners/terraform-aws-github-runner#5163 and #5165). CDK's integration test deploys a Fargate volume with
 * this value and no further permission (aws/aws-cdk#34962). If AWS refuses the rate, the volume loads without one.
 */
export const initializationRate = 200;

/** A worker's launch, and the stop of the worker before it. */
const launchMs = 90_000;
/**
 * An estimate of how fast a worker gets through a database, MiB/s. It copies, saves, checks and uploads the data, and
 * Fargate gives a task with 2 vCPU 75 MiB/s (ECS developer guide, "Performance of Amazon EBS volumes for Fargate
 * on-demand tasks").
 */
const examinationRate = 15;

/**
 * The first snapshot of a gp3 volume copied its written blocks at about 20 MiB/s. A later one without changes took 79 s,
 * which is taken as the fixed part (michaelcourcy/lvmo-csi, kasten-performance-test.md). Each of ours is a first one.
 */
export const ebsSnapshot = { baseMs: 79_000, rate: 20 } as const;
/** A snapshot that has advanced within this time is not overdue. */
const advancingMs = 5 * 60_000;

type WithSpec = Pick<TenantRecord, 'spec'>;

/**
 * How long the snapshot of a member's disk may take. The written blocks are estimated as three full databases (its own,
 * a defragmented copy and one from the leader) and 1 GiB of log.
 */
export function snapshotMs({ spec }: WithSpec): number {
  const writtenMiB = Math.min(spec.storageGiB * 1024, 3 * spec.quotaMiB + 1024);
  return ebsSnapshot.baseMs + (writtenMiB / ebsSnapshot.rate) * 1000;
}

/** How long a worker may need for one disk, if all goes well. */
export const readingMs = ({ spec }: WithSpec): number =>
  launchMs + ((spec.storageGiB * 1024) / initializationRate + spec.quotaMiB / examinationRate) * 1000;

/**
 * The time, in epoch milliseconds, by which the pending disks should have been examined. A disk whose snapshot cannot
 * begin adds no time: its zone may be out, and then waiting does not help.
 */
export function examinationDueAt(
  tenant: WithSpec,
  { at, disks = [] }: Listing,
  pending: readonly KeptDisk[],
): number {
  const begun = pending.filter(({ copy, snapshotId }) => copy || snapshotId);
  if (begun.length === 0) return Date.parse(at);
  // A snapshot is due after its estimated duration, or later for as long as it keeps advancing.
  const snapshotsDueAt = begun.flatMap(({ copy, snapshotId }) =>
    copy && !snapshotId
      ? [Date.parse(copy.since) + snapshotMs(tenant), Date.parse(copy.advancedAt) + advancingMs]
      : [],
  );
  // The disks are read one at a time. The progress of pending snapshots is not observed meanwhile.
  const copied = disks.filter(({ snapshotId }) => snapshotId !== undefined);
  const readsDueAt = copied.map(
    ({ copy }) => Date.parse(copy?.advancedAt ?? at) + copied.length * readingMs(tenant),
  );
  return Math.max(...snapshotsDueAt, ...readsDueAt);
}
