/** Assumed inputs of the estimate: the user does not give them, and the benchmark does not meter them. */
export const assumptions = {
  /** Memory of every function (lib/constructs/control-function.ts). */
  lambdaGB: 0.5,
  /** Billed time of one reconcile, in seconds: one or two calls to nannies and a write. */
  reconcileSeconds: 0.3,
  /** Billed time of one report, join or scheduled call, seconds. */
  joinSeconds: 0.15,
  /**
   * Each Lambda instance decrypts a tenant's keys once. One reconcile in this many runs on an instance that has not done so
   * yet.
   */
  reconcilesPerDecrypt: 10,
  /** Log lines of Lambda itself and of the function, for each call. */
  logBytesPerCall: 1_200,
  /** Lambda polls each queue with five long polls of 20 s, all the time. */
  pollsPerQueueHour: 5 * 180,
  /** Requests of people and tools to the provisioning API, a tenant and day. */
  apiCallsPerDay: 50,
  /** One task a day restores a backup and compares: minutes. */
  drillMinutes: 5,
  /** Size of the compressed change stream, as a share of the values written. */
  deltaRatio: 0.5,
  /** Size factor for the overhead of Raft, TLS and etcd's metadata. */
  replicationOverhead: 1.3,
  /**
   * GB a month that each follower exchanges with other zones while no client is active, mostly Raft's heartbeats. It is
   * half of one measurement of a three-member tenant on the local cloud.
   */
  idleGBPerFollower: 19,
  /** Client reads per write. */
  readsPerWrite: 5,
  /** Full snapshots in S3 besides those of the last day or the point-in-time window: the newest, 7 daily and 5 weekly. */
  otherSnapshots: 1 + 7 + 5,
  /** Deleted backups stay this long as noncurrent versions. */
  noncurrentDays: 7,
  /** Records, operations, events and manifests of one tenant. */
  tableMB: 2,
  /** Lines that nanny and etcd log, a member and hour. */
  memberLogBytesPerHour: 200_000,
  /**
   * Each line of a member's metrics (contracts/wire/member-metrics.ts): about 230 bytes under load, and the 26 bytes that
   * CloudWatch Logs adds to an event (API reference, PutLogEvents).
   */
  metricsLineBytes: 256,
  /** Interface endpoints of a cell (lib/constructs/cell-endpoints.ts), in three zones each. */
  interfaceEndpoints: 9,
  zones: 3,
  /** Queues of a cell that Lambda polls. */
  queues: 10,
  /** A cell's registration is an item of up to 4 KB. */
  registrationWriteUnits: 4,
  /** Metrics that the advice on sizes asks for in an hour. */
  metricsAsked: 3,
  /** Metrics that the alarms of one cell watch: those of its queues and functions, and the product's own. */
  cellAlarmMetrics: 47,
  /** Metrics that alarms of the whole deployment watch. */
  fleetAlarmMetrics: 9,
  /** Composite alarms of one cell. The deployment has two more. */
  cellCompositeAlarms: 3,
  /** Metrics without dimensions that have data in every hour. The others have data, and a cost, only during faults. */
  steadyFleetMetrics: 9,
  dashboards: 2,
  /** One key for data, and one for alerts. */
  kmsKeys: 2,
  /** The function at the second site (lib/copy-stack.ts): its memory, and its time without drills. */
  copyLambdaGB: 3,
  copyIdleSecondsPerHour: 8,
  /** One drill there: a fixed part, and the speed at which it downloads and rebuilds the database. */
  copyDrillSeconds: 2,
  copyDrillBytesPerSecond: 30e6,
  /** A full snapshot, its receipt, the descriptor and the CA key. */
  copyObjectsPerSnapshot: 4,
  /** Disk of a NAT instance, GiB (Amazon Linux 2023). */
  natInstanceGiB: 8,
} as const;
