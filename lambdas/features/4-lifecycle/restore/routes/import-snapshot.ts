import * as z from 'zod';
import { chooseVersion } from '../../../../../contracts/api/requests/choose-version.ts';
import { type ReadSpec, requireFitting } from '../../../../../contracts/api/requests/spec-input.ts';
import { readUploadKey } from '../../../../../contracts/backup/keys.ts';
import { minorOf } from '../../../../../contracts/etcd/versions.ts';
import { InvalidRequestError } from '../../../../../contracts/lib/errors.ts';
import { compareVersions } from '../../../../../contracts/lib/version-order.ts';
import { etcdVersionSchema } from '../../../../../contracts/spec/names.ts';
import type { TenantSpec } from '../../../../../contracts/spec/spec.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import type { ApiCell } from '../../../../model/cell.ts';
import type { Restore } from '../../../../model/record/restore-source.ts';

/** The caller's description of the uploaded file. A worker verifies it before any member is launched. */
export const snapshotSchema = z.strictObject({
  /** From `POST …/uploads`. */
  key: z.string(),
  /** Of the whole file, hex. */
  sha256: z.string().regex(/^[0-9a-f]{64}$/, 'must be 64 lower-case hex digits'),
  bytes: z.int().min(1),
  /** The cluster's revision, or the one that `etcdutl snapshot status` reports, which can be lower after a compaction. */
  revision: z.int().min(1),
  /** Version of the cluster that the snapshot was taken from. Only its minor counts. */
  etcdVersion: etcdVersionSchema,
  acceptSuspect: z.boolean().optional().describe('Import the snapshot even if it has the alarm CORRUPT.'),
});

export type Snapshot = z.infer<typeof snapshotSchema>;

/** etcd can read the data of older versions. This is tested for 3.4 and later (test/e2e/import.e2e.test.ts). */
const oldest = '3.4.0';

export interface Imported {
  readonly cell: ApiCell;
  readonly spec: TenantSpec;
  readonly restore: Omit<Restore, 'operationId' | 'incarnation'>;
}

/**
 * Resolves the upload from which a tenant is created, and the tenant's spec.
 * @throws ApiError, InvalidRequestError
 */
export async function importOf(
  deps: Pick<ApiDeps, 'cells' | 'objectsOf' | 'versions' | 'clock'>,
  tenantId: string,
  snapshot: Snapshot,
  wanted: ReadSpec,
): Promise<Imported> {
  const { key, bytes, sha256, revision, etcdVersion, acceptSuspect } = snapshot;
  const upload = ownUpload(tenantId, key);
  const cell = deps.cells.find(({ id }) => id === upload.cell);
  if (cell === undefined) throw noUpload(key);
  await requireUploaded(deps, cell, snapshot);
  const spec = specFor(deps, snapshot, wanted);
  const at = deps.clock.now().toISOString();
  return {
    cell,
    spec,
    restore: {
      target: { kind: 'newest' },
      pin: {
        from: tenantId,
        backupId: upload.id,
        uploaded: true,
        incarnation: 1,
        key,
        sha256,
        bytes,
        revision,
        etcdVersion,
        segments: 0,
        segmentBytes: 0,
        expectedRevision: revision,
        contentAt: at,
      },
      knownRevision: 0,
      requestedAt: at,
      ...(acceptSuspect && { acceptSuspect }),
    },
  };
}

const noUpload = (key: string): ApiError =>
  new ApiError(
    'conflict',
    `There is no object at ${key}. Upload the snapshot first. Uploads are removed after a week.`,
  );

/** @throws ApiError unless the cell's bucket has the object in this size */
export async function requireUploaded(
  deps: Pick<ApiDeps, 'objectsOf'>,
  cell: ApiCell,
  { key, bytes }: Pick<Snapshot, 'key' | 'bytes'>,
): Promise<void> {
  const [object] = await deps.objectsOf(cell).list(key);
  if (object?.key !== key) throw noUpload(key);
  if (object.bytes === bytes) return;
  throw new ApiError(
    'conflict',
    `${key} has ${object.bytes} bytes, not ${bytes}: it is a different file, or the upload is incomplete. Upload it again.`,
  );
}

/**
 * The spec for a tenant that is created from this snapshot.
 * @throws ApiError, InvalidRequestError
 */
export function specFor(
  deps: Pick<ApiDeps, 'versions'>,
  { bytes, etcdVersion }: Pick<Snapshot, 'bytes' | 'etcdVersion'>,
  { spec: wanted, input }: ReadSpec,
): TenantSpec {
  // The data has clients already, and those that speak HTTP expect it on the client port.
  const spec = requireFitting({ ...wanted, grpc: input.grpc ?? 'shared' });
  requireSpace(bytes, spec);
  const version = versionFor(deps, etcdVersion, spec.version, input.version !== undefined);
  // Existing clients that keep their certificates have no users, and would be locked out. All others need a new
  // certificate, which creates their user. If the data has authentication on, it keeps that, and the spec follows.
  const auth = input.auth ?? (spec.clientCas.length > 0 ? 'off' : spec.auth);
  return { ...spec, version, auth };
}

/** A cluster that starts above its quota rejects writes. */
export function requireSpace(bytes: number, { quotaMiB }: TenantSpec): void {
  const size = Math.ceil(bytes / 2 ** 20);
  if (size <= quotaMiB) return;
  const message =
    `is less than the size of the snapshot (${size} MiB), and etcd rejects writes above its quota. Request a larger quota and disk, ` +
    'or compact and defragment the old cluster and take a new snapshot';
  throw new InvalidRequestError(`The quota of ${quotaMiB} MiB ${message}.`, [
    { field: 'spec.quotaMiB', message },
  ]);
}

/**
 * The requested version, or else the default. If the default cannot read the data, the newest release of the snapshot's
 * minor version.
 */
function versionFor(
  { versions }: Pick<ApiDeps, 'versions'>,
  snapshotVersion: string,
  wanted: string,
  isRequested: boolean,
): string {
  const minor = minorOf(snapshotVersion);
  if (compareVersions(snapshotVersion, oldest) < 0) {
    throw new ApiError(
      'version-refused',
      `The snapshot is from etcd ${minor}, and ${minorOf(oldest)} is the oldest that can be read. Upgrade the old cluster to ${minorOf(oldest)} first.`,
    );
  }
  if (compareVersions(`${minor}.0`, `${minorOf(wanted)}.0`) <= 0) return wanted;
  const own = chooseVersion(versions, minor);
  if (!isRequested && own.ok) return own.version;
  throw new ApiError(
    'version-refused',
    `The snapshot is from etcd ${minor}, which ${wanted} cannot read. ` +
      (own.ok
        ? `Request version ${minor}.`
        : `${minor} is not offered by this deployment. List the offered versions: nanny versions.`),
  );
}

/** @throws ApiError for a key that was not issued for this tenant */
export function ownUpload(tenantId: string, key: string) {
  const upload = readUploadKey(key);
  if (upload?.tenantId === tenantId) return upload;
  throw new ApiError(
    'conflict',
    `${key} is not an upload for "${tenantId}". Get an upload location with POST /v1/tenants/${tenantId}/uploads.`,
  );
}
