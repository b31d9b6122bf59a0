import { ebsSnapshot } from '../../../lambdas/features/4-lifecycle/handover/disk-loading.ts';

/** How long a task takes from RunTask until its containers start, and from StopTask until it is STOPPED, ms. */
export interface LaunchTimes {
  /** PROVISIONING: a machine and its network interface are made. */
  readonly provisioning: number;
  /** PENDING: the machine fetches and unpacks the image. */
  readonly pending: number;
  /** From StopTask until `executionStoppedAt`, unless the containers take longer. They are signalled at once. */
  readonly stopping?: number;
  /** DEPROVISIONING: the network interface and the volume are detached. */
  readonly deprovisioning?: number;
  /**
   * MiB/s at which a volume without a provisioned rate loads its snapshot. On AWS the containers start at once and their
   * reads are slow. Reads of a folder cannot be slowed down, so here the task stays PENDING until the data is loaded.
   * @default every volume loads at once
   */
  readonly lazyLoadRate?: number;
  /** An EBS snapshot is pending for `baseMs`, plus the volume's files at `rate` MiB/s. @default until they are copied */
  readonly snapshot?: { readonly baseMs: number; readonly rate: number };
}

export const atOnce: LaunchTimes = { provisioning: 0, pending: 0 };

/**
 * Fargate keeps no images: each task fetches the whole one (ECS Developer Guide, "Container image pull behavior for
 * Linux containers on Fargate"). AWS publishes no times. Measured by others, from `createdAt` to `startedAt`:
 *
 * - 191 MB: 22 to 36 s, 25 s on average (qiita.com/RH0909/items/65173b164498de4641f8, 4 vCPU, 2022)
 * - 413 MB: 53 to 62 s, 57 s on average (elasticscale.com/reduce-aws-fargate-pull-times-with-soci, 2024)
 * - the network interface: some 10 s (qiita.com/kjm/items/a86c5a425c57439ecfa0, 2019)
 *
 * 15 s and a tenth of a second for each MB makes 34 s and 56 s of the first two: never much too short.
 *
 * A recorded stop of 2024 took 48 s until `executionStoppedAt` and 25 s more until `stoppedAt`. A snapshot was loaded at
 * about 5 MiB/s (github-aws-runners/terraform-aws-github-runner#5163).
 * @param megabytes of the image, compressed, as a registry has it
 */
export const fargateLaunch = (megabytes: number): LaunchTimes => ({
  provisioning: 10_000,
  pending: 5_000 + 100 * megabytes,
  stopping: 48_000,
  deprovisioning: 25_000,
  lazyLoadRate: 5,
  snapshot: ebsSnapshot,
});
