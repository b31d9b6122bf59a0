import type { StoredObject } from '../../../contracts/backup/keys.ts';
import type { StorageAnswer } from '../../../contracts/wire/work.ts';
import type { Descriptor } from '../../features/2-records/backup/descriptor.ts';
import type { Claim, Claimant } from '../../features/4-lifecycle/handover/claim.ts';
import type { Cell } from '../../model/cell.ts';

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
