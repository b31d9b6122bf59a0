import type { StoredObject } from '../../../contracts/backup/keys.ts';
import type { Labels } from '../../../contracts/spec/labels.ts';
import type { SizeClass } from '../../../contracts/spec/spec.ts';
import type {
  AloneOrder,
  BackupOrder,
  DrainOrder,
  HashKvAnswer,
  NannyStatus,
  RevokeOrder,
  ServiceOrder,
  SnapshotProgress,
  SnapshotRequest,
  SwapRequest,
  TrialAnswer,
  TrialOrder,
} from '../../../contracts/wire/admin.ts';
import type { RenewOrder } from '../../../contracts/wire/certificates.ts';
import type {
  MemberLog,
  ReseedOrder,
  ReseedProgress,
  SealOrder,
  StartSeedOrder,
} from '../../../contracts/wire/recovery.ts';
import type { UsersAnswer, UsersOrder } from '../../../contracts/wire/users.ts';
import type { StorageAnswer } from '../../../contracts/wire/work.ts';
import type { Descriptor } from '../../features/2-records/backup/descriptor.ts';
import type { Claim, Claimant } from '../../features/4-lifecycle/handover/claim.ts';
import type { DeletedTenant } from '../../features/5-oversight/availability/deleted.ts';
import type { Backup } from '../../model/backup.ts';
import type { Cell } from '../../model/cell.ts';
import type { ControllerName } from '../../model/controller-name.ts';
import type { Disk } from '../../model/disk.ts';
import type { DnsResult } from '../../model/dns-change.ts';
import type { FleetMetrics, TenantMetrics } from '../../model/metric.ts';
import type { Operation, OperationKind, TimelineEvent } from '../../model/operation.ts';
import type { Page } from '../../model/page.ts';
import type { ClientRecord } from '../../model/record/certificates.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import type { CellReservation, CellReservations } from '../../model/reservation.ts';
import type { TaskView } from '../../model/task.ts';
import type { Tombstone } from '../../model/tombstone.ts';
import type { FleetStore } from './fleet.ts';

/** The ports: everything that the core needs from outside. Adapters implement these interfaces, and tests use fakes. */

export interface Clock {
  now(): Date;
  sleep(ms: number): Promise<void>;
}

export interface Ids {
  /** Sorts by time (ULID). */
  ulid(): string;
  /** `m` and 8 random characters. */
  memberName(): string;
  /** 128 random bits, hex: etcd's initial-cluster-token. */
  clusterToken(): string;
}

/** Writes metrics, which are in CloudWatch within a minute or two. Some may get lost. */
export interface MetricSink {
  tenant(tenantId: string, metrics: TenantMetrics): void;
  fleet(metrics: FleetMetrics): void;
}

export interface Due {
  readonly tenantId: string;
  readonly nextCheckAt: string;
}

/**
 * Reads throw `UnreadableRecordError` for an item that exists but cannot be understood. Unknown fields are no error: they
 * are hidden on reading and written back, provided that the new record is derived from the old one by spreading it.
 */
export interface TenantStore extends FleetStore {
  /** Strongly consistent. */
  get(tenantId: string): Promise<TenantRecord | undefined>;
  /** @throws ConflictError when the tenant exists */
  create(record: TenantRecord): Promise<void>;
  /**
   * Saves `next` if the stored recordVersion is still `expectedVersion`, and the record is not that of a later tenant
   * of the same name. `next.recordVersion` is expectedVersion + 1.
   * @throws ConflictError
   */
  save(next: TenantRecord, expectedVersion: number): Promise<void>;
  /** Deletes the tenant item only. @throws ConflictError */
  remove(tenantId: string, expectedVersion: number): Promise<void>;
  /**
   * Tenant ids in name order, eventually consistent. With `only`, pages are still full, and cursors reveal no other
   * tenant.
   */
  list(options: {
    limit: number;
    cursor?: string;
    only?: (tenantId: string) => boolean;
  }): Promise<Page<string>>;
  /** Number of tenants, eventually consistent: for quotas. */
  count(): Promise<number>;
  /** Tenants due by `now` (`nextCheckAt`), from one shard (0..15) of the due index; the longest overdue first. */
  due(options: { cell: string; shard: number; now: Date; limit: number }): Promise<Due[]>;

  /**
   * Writes an operation. If the stored one has ended and this one has not, nothing is written, because two functions
   * may write and the later write may hold older data.
   * @param options.opensAgain writes unconditionally, because the caller knows that the operation continues
   */
  putOperation(operation: Operation, options?: { readonly opensAgain?: boolean }): Promise<void>;
  getOperation(tenantId: string, operationId: string): Promise<Operation | undefined>;
  /** Newest first. */
  listOperations(tenantId: string, options: { limit: number; cursor?: string }): Promise<Page<Operation>>;
  /** Adds the event to the timeline and, if it `belongsToHistory`, to the history. */
  appendEvent(event: TimelineEvent, options?: { readonly historyOnly?: boolean }): Promise<void>;
  putDeleted(tenant: DeletedTenant): Promise<void>;
  listDeleted(options: { limit: number; cursor?: string }): Promise<Page<DeletedTenant>>;
  /** Newest first. */
  listHistory(tenantId: string, options: { limit: number; cursor?: string }): Promise<Page<TimelineEvent>>;
  /** Newest first. */
  listEvents(tenantId: string, options: { limit: number; cursor?: string }): Promise<Page<TimelineEvent>>;

  /** Number of the cell's tenants, eventually consistent. */
  countInCell(cell: string): Promise<number>;
  /** Ids of the cell's tenants, in no order, eventually consistent. */
  idsInCell(cell: string): Promise<string[]>;

  /** The cell's reservations. Strongly consistent. */
  reservations(cell: string): Promise<CellReservations>;
  /**
   * Creates or updates the tenant's reservation in the cell. This is one atomic write, so concurrent requests cannot
   * exceed `atMost`.
   * @param atMost the maximum number of tenants in the cell, including this one
   * @returns false when the cell is full
   */
  reserveCell(cell: string, tenantId: string, place: CellReservation, atMost: number): Promise<boolean>;
  /** Releases the tenant's reservation; with `at`, only if it was made at that time. Does nothing if there is none. */
  releaseCell(cell: string, tenantId: string, at?: string): Promise<void>;

  /** Writes or replaces the manifest. A stored `kept` that is later than the manifest's own stays. */
  putBackup(backup: Backup): Promise<void>;
  /** All backups of a current or deleted tenant, newest first. Strongly consistent. */
  listBackups(tenantId: string): Promise<Backup[]>;
  /** One manifest, strongly consistent. */
  getBackup(tenantId: string, backupId: string): Promise<Backup | undefined>;
  /** Removes only the manifest. Does nothing if it is gone. */
  removeBackup(tenantId: string, backupId: string): Promise<void>;

  /** The record is kept until the certificate expires. */
  putClient(client: ClientRecord): Promise<void>;
  /** Unexpired client certificates issued under the tenant's name. Strongly consistent, unordered. */
  listClients(tenantId: string): Promise<ClientRecord[]>;

  /** Writes or replaces the tombstone. Those of earlier tenants with the same name are kept. */
  putTombstone(tombstone: Tombstone): Promise<void>;
  /** The tombstone of the last deleted tenant of this name. */
  getTombstone(tenantId: string): Promise<Tombstone | undefined>;
  /** The tombstones of all deleted tenants of this name, the last one first. */
  listTombstones(tenantId: string): Promise<Tombstone[]>;
  /** The names that have a tombstone in one of these cells, in name order. Otherwise like `list`. */
  listDeletedNames(options: {
    cells: readonly string[];
    limit: number;
    cursor?: string;
    only?: (tenantId: string) => boolean;
  }): Promise<Page<string>>;
  /** Ids of deleted tenants whose `nextCheckAt` is not after `now`. */
  dueTombstones(options: { cell: string; now: Date; limit: number }): Promise<string[]>;
  /** Does nothing if it is gone. */
  removeTombstone(tombstone: Tombstone): Promise<void>;

  /** What an earlier request with this Idempotency-Key did, if any (kept 24 hours). */
  getIdempotent(tenantId: string, key: string): Promise<IdempotentRecord | undefined>;
  putIdempotent(tenantId: string, key: string, record: IdempotentRecord): Promise<void>;
}

/** The keys in the backup bucket. The control plane cannot read the objects themselves. */
export interface BackupObjects {
  /** Objects in key order. `after` starts the listing after that key, and `limit` caps the count. */
  list(
    prefix: string,
    options?: { readonly after?: string; readonly limit?: number },
  ): Promise<StoredObject[]>;
  exists(key: string): Promise<boolean>;
  /** Ignores objects that are gone. The bucket keeps earlier versions for a while. */
  remove(keys: readonly string[]): Promise<void>;
}

export type StoredDescriptor =
  | { readonly etag: string; readonly descriptor: Descriptor; readonly problem?: undefined }
  | { readonly etag: string; readonly descriptor?: undefined; readonly problem: string };

/** The descriptors, CA keys and claims in a backup bucket. */
export interface Descriptors {
  /** @throws TransientError also when `timeoutMs` has passed */
  get(tenantId: string, timeoutMs?: number): Promise<StoredDescriptor | undefined>;
  /** @param etag of the descriptor that is replaced; undefined if there is none @throws ConflictError */
  put(descriptor: Descriptor, etag: string | undefined): Promise<void>;
  remove(tenantId: string): Promise<void>;
  /** Tenant names, in the order of their objects' keys. */
  list(options: { readonly after?: string | undefined; readonly limit?: number }): Promise<string[]>;
  /** PKCS#8 PEM. */
  getCaKey(tenantId: string, certificate: string): Promise<string | undefined>;
  putCaKey(tenantId: string, certificate: string, key: string): Promise<void>;
  removeCaKey(tenantId: string, certificate: string): Promise<void>;
  /**
   * Writes the claim, unless the incarnation has one.
   * @returns the attempt that holds the claim
   * @throws TransientError also when `timeoutMs` has passed
   */
  claim(tenant: Claimant, claim: Claim, timeoutMs?: number): Promise<string>;
  /** The claim of the highest incarnation. */
  lastClaim(tenant: Claimant, timeoutMs?: number): Promise<Claim | undefined>;
  removeClaims(tenant: Claimant): Promise<void>;
}

/** Small text objects in a bucket. */
export interface Documents {
  read(
    key: string,
    timeoutMs?: number,
  ): Promise<{ readonly text: string; readonly etag: string } | undefined>;
  /** @param expected writes only if the object has this ETag, or does not exist @throws ConflictError */
  write(key: string, text: string, expected?: { readonly etag: string | undefined }): Promise<void>;
}

/** The backup bucket of another deployment, or a copy of it. It is only read. */
export interface SourceBucket {
  readonly objects: Pick<BackupObjects, 'list'>;
  readonly descriptors: Pick<Descriptors, 'get' | 'list' | 'getCaKey'>;
  readonly documents: Pick<Documents, 'read'>;
}

/** Credentials for the objects of one tenant, valid for an hour. */
export interface StorageAccess {
  lend(request: StorageGrant): Promise<StorageAnswer>;
}

export interface StorageGrant {
  readonly cell: Cell;
  readonly tenantId: string;
  /** Name of the member or worker that gets the credentials. */
  readonly borrower: string;
  /** Narrows the tenant's own prefix (`tenantPrefix`) to this one. */
  readonly within?: string | undefined;
  /** Excludes the incarnations before this one, which belong to deleted tenants. Not for reading another tenant. */
  readonly firstIncarnation?: number | undefined;
  /** Prefixes that may be read besides the tenant's own. Each ends with a slash. */
  readonly alsoReads: readonly string[];
  /** The bucket of `alsoReads`, if that is another deployment's. */
  readonly sourceBucket?: string | undefined;
}

/** Credentials to upload one object, for a caller that imports a snapshot. */
export interface UploadAccess {
  lend(request: {
    readonly bucket: string;
    /** `uploadKey`. */
    readonly key: string;
    /** For the session's name: letters, digits and `=,.@-`. */
    readonly borrower: string;
  }): Promise<StorageAnswer>;
}

/** Read-only credentials for a caller that downloads a backup. */
export interface DownloadAccess {
  lend(request: {
    readonly bucket: string;
    /** The full snapshot. */
    readonly key: string;
    /** `deltaPrefix` of the deltas that follow it, or `backupPrefix` for everything of its incarnation. */
    readonly deltas?: string | undefined;
    /** For the session's name: letters, digits and `=,.@-`. */
    readonly borrower: string;
  }): Promise<StorageAnswer>;
}

export interface DiskCopy {
  readonly snapshotId: string;
  readonly ready: boolean;
  /** The progress of a pending snapshot, if EC2 reports any. */
  readonly percent?: number;
}

/** EBS volumes of tasks (`volume: ebs`) and snapshots of these, found by their tags. Eventually consistent. */
export interface Volumes {
  /** All volumes of the tenant, including attached ones. Oldest first. */
  list(cell: Cell, tenantId: string): Promise<Disk[]>;
  /** Those in the cell that no task uses, of all tenants. */
  listKept(cell: Cell): Promise<Disk[]>;
  /**
   * Makes an EBS snapshot that a task can be started with. Idempotent by volume and purpose. A snapshot for an earlier
   * purpose is not used again, because it may hold less.
   * @returns undefined when the volume is gone
   */
  copy(cell: Cell, disk: Disk, purpose: string): Promise<DiskCopy | undefined>;
  /** Deletes the volume and its snapshots. Does nothing if they are gone. */
  remove(cell: Cell, volumeId: string): Promise<void>;
}

export interface IdempotentRecord {
  /** Id of the tenant that the request was about. Absent in older records. */
  readonly id?: string | undefined;
  /** SHA-256 of method, path and body. */
  readonly requestHash: string;
  readonly status: number;
  readonly body: string;
}

export type { ControllerName };

export interface Dispatcher {
  /**
   * Queues a reconcile of a tenant. The message may be lost, duplicated or reordered. Delay in whole seconds, 0..900.
   * @param options.urgent the message goes to the queue for recoveries
   */
  enqueue(
    tenantId: string,
    controller: ControllerName,
    delaySeconds?: number,
    options?: { readonly urgent?: boolean },
  ): Promise<void>;
  /** Asks the sweep to check the fleet patch. This message may also be lost or duplicated. */
  enqueueFleet(): Promise<void>;
}

export interface LaunchRequest {
  readonly cell: Cell;
  readonly tenantId: string;
  /** The tenant's unique id, which the task and its volume carry. */
  readonly ownerId?: string;
  readonly memberName: string;
  readonly zone: string;
  /** Number of earlier attempts for this name that ended with `LaunchRefusedError`, as recorded. @default 0 */
  readonly refusals?: number | undefined;
  readonly size: SizeClass;
  readonly storageGiB: number;
  readonly volume: 'ebs' | 'ephemeral';
  /** The tenant's labels, which become tags of the task and its volume. */
  readonly labels?: Labels | undefined;
  /**
   * Keeps the EBS volume after the task has stopped, until `Volumes.remove`.
   * @default the volume is deleted with the task
   */
  readonly keepDisk?: boolean;
  /** The task is a worker, not a member: it does a `WorkOrder`. `NANNY_WORK` tells it so. */
  readonly work?: {
    /** EBS snapshot from which the task's disk is made; with volume `ebs` only. */
    readonly snapshotId?: string;
    /** The disk gets its snapshot's size and no provisioned rate or performance. It loads slowly, but asks least of EBS. */
    readonly plainDisk?: boolean;
  };
}

export interface TaskRuntime {
  /**
   * Idempotent by member name and `refusals`: a repeated attempt gets the first answer, which may be a refusal. Record
   * each refusal before the next attempt, and raise `refusals` for no other reason. The zone may then change at any
   * time, and a name still gets at most one task.
   * @returns the task and its zone, which is that of the request that started it
   * @throws LaunchRefusedError when the attempt has started no task
   * @throws TransientError when throttled, or when the outcome is unknown
   */
  launch(request: LaunchRequest): Promise<{ taskArn: string; zone: string }>;
  /** Tasks ECS no longer knows are left out. Eventually consistent. */
  describe(cell: Cell, taskArns: readonly string[]): Promise<TaskView[]>;
  /** All tasks of the tenant that are not STOPPED, by startedBy `etcd-nanny/<tenantId>`. */
  list(cell: Cell, tenantId: string): Promise<string[]>;
  /** The cell's tasks that have not been told to stop. */
  listRunning(cell: Cell): Promise<string[]>;
  /** The cell's tasks that are stopping or have stopped recently. */
  listStopped(cell: Cell): Promise<TaskView[]>;
  /** Does nothing if the task is already stopped or unknown. */
  stop(cell: Cell, taskArn: string, reason: string): Promise<void>;
}

/** The nanny's admin API. Every call that changes something carries the fence of the lease. */
export interface NannyClient {
  /** @throws TransientError when it cannot be reached within about 2 s */
  status(target: NannyTarget): Promise<NannyStatus>;
  addLearner(target: NannyTarget, fence: number, peerUrl: string): Promise<{ etcdId: string }>;
  promote(target: NannyTarget, fence: number, etcdId: string): Promise<void>;
  removeMember(target: NannyTarget, fence: number, etcdId: string): Promise<void>;
  /**
   * Gives a voter its peer URL back. Never use it for a learner, which becomes a voter by it (etcd before 3.5.31 and
   * 3.6.12).
   */
  updateMember(target: NannyTarget, fence: number, etcdId: string, peerUrl: string): Promise<void>;
  moveLeadership(target: NannyTarget, fence: number, toEtcdId: string): Promise<void>;
  compact(target: NannyTarget, fence: number, revision: number): Promise<void>;
  /** Blocks that member: about 1 s for 100 MB, as measured. */
  defragment(target: NannyTarget, fence: number): Promise<void>;
  /** Stops all writes with the alarm CORRUPT. */
  raiseCorrupt(target: NannyTarget, fence: number): Promise<void>;
  setService(target: NannyTarget, fence: number, order: ServiceOrder): Promise<void>;
  /** Keeps clients away until `setService` ends that. @returns false for a nanny of release 0.7, which cannot */
  quarantine(target: NannyTarget, fence: number): Promise<boolean>;
  disarm(target: NannyTarget, fence: number): Promise<{ disarmed: number }>;
  hashKv(target: NannyTarget, revision: number, options?: { withLeasesAndAuth: true }): Promise<HashKvAnswer>;
  /** Makes the nanny compute its next hashes again. */
  forgetHashes(target: NannyTarget): Promise<void>;
  /** Starts or follows the upload of a snapshot under this key: ask again until `done` or `failed`. */
  snapshot(target: NannyTarget, fence: number, request: SnapshotRequest): Promise<SnapshotProgress>;
  /** Starts or stops shipping the change stream from this member. */
  backup(target: NannyTarget, fence: number, order: BackupOrder): Promise<void>;
  downgrade(
    target: NannyTarget,
    fence: number,
    action: 'validate' | 'enable' | 'cancel',
    version: string,
  ): Promise<void>;
  /**
   * Makes etcd disconnect its clients (HTTP/2 GOAWAY), finish the requests in flight and exit. It starts again after
   * `seconds` if the member is still in the cluster.
   */
  drain(target: NannyTarget, fence: number, order: DrainOrder): Promise<void>;
  /**
   * The only running member of a cluster removes others that never started from the member list on its own disk.
   * @throws ControlPlaneError `has-leader`, `other-members`: observe again
   */
  goAlone(target: NannyTarget, fence: number, order: AloneOrder): Promise<void>;
  /** @throws ControlPlaneError `no-log` */
  log(target: NannyTarget): Promise<MemberLog>;
  /** Stops etcd and keeps it stopped, also across restarts of the nanny. The task and the disk stay. */
  seal(target: NannyTarget, fence: number, order: SealOrder): Promise<void>;
  /** Starts etcd again if the member's seal has this id and no reseed has begun. Does nothing otherwise. */
  unseal(target: NannyTarget, fence: number, order: SealOrder): Promise<void>;
  /**
   * Stops etcd permanently and builds a one-member cluster from its data. Ask again until `done` or `failed`.
   * `unsupported`: the nanny does not know `reissueLeases`, and has done nothing.
   */
  reseed(target: NannyTarget, fence: number, order: ReseedOrder): Promise<ReseedProgress | 'unsupported'>;
  startSeed(target: NannyTarget, fence: number, order: StartSeedOrder): Promise<void>;
  /** Stops etcd and starts another version's binary on the same disk, with these arguments. */
  swap(target: NannyTarget, fence: number, request: SwapRequest): Promise<void>;
  /** Gives the member certificates of this CA. Restarts etcd if it does not trust exactly the ordered ones. */
  renew(target: NannyTarget, fence: number, order: RenewOrder): Promise<void>;
  /**
   * Makes etcd refuse these client certificates. It is restarted if the order says so and an open connection may still
   * use one.
   */
  revoke(target: NannyTarget, fence: number, order: RevokeOrder): Promise<void>;
  /** Gives etcd these users and this state of authentication. */
  applyUsers(target: NannyTarget, fence: number, order: UsersOrder): Promise<UsersAnswer>;
  /** Stops etcd for some seconds to learn which clients refuse a certificate of this CA. */
  tryAuthority(target: NannyTarget, fence: number, order: TrialOrder): Promise<TrialAnswer>;
}

export interface NannyTarget {
  readonly tenant: TenantRecord;
  readonly ip: string;
}

/** Cloud Map. It accepts a change of a DNS record at once, and carries it out or fails it later. */
export interface NameRegistry {
  /** Creates the tenant's DNS name if it is missing. Idempotent by tenantId. */
  ensureService(cell: Cell, tenantId: string): Promise<{ serviceId: string }>;
  /** @returns the id of the operation in progress for this member, which may be an earlier one of either kind */
  register(serviceId: string, memberName: string, ip: string): Promise<string>;
  /** @returns as `register`; undefined if Cloud Map does not know the member */
  deregister(serviceId: string, memberName: string): Promise<string | undefined>;
  /** @returns undefined while the operation is in progress, or if Cloud Map does not know it */
  result(operationId: string): Promise<DnsResult | undefined>;
  /** Member name → IP. It is not known whether unfinished and failed operations show here. */
  listInstances(serviceId: string): Promise<Record<string, string>>;
  /** Deregister all instances first. Does nothing if the service is gone. */
  deleteService(serviceId: string): Promise<void>;
}

/** DNS, as a client in the cell's VPC sees it. */
export interface Resolver {
  /** @returns the IPv4 addresses; none if the name has no records. @throws TransientError if DNS does not answer */
  addresses(name: string): Promise<string[]>;
}

/** KMS with the tenant as encryption context. `purpose` is in the context too, so IAM can tell the keys apart. */
export interface KeyVault {
  encrypt(tenantId: string, purpose: KeyPurpose, plaintext: string): Promise<string>;
  decrypt(tenantId: string, purpose: KeyPurpose, ciphertext: string): Promise<string>;
}
export type KeyPurpose = 'ca' | 'control-plane';

export type * from './alarms.ts';
export type * from './fleet.ts';
export type * from './logs.ts';
export type * from './pki.ts';
export type { OperationKind };
