import type { VersionCatalog } from '../../contracts/api/requests/choose-version.ts';
import type { Log } from '../../contracts/lib/log.ts';
import type {
  BackupObjects,
  Descriptors,
  DownloadAccess,
  SourceBucket,
  UploadAccess,
} from '../engine/ports/buckets.ts';
import type { Clock, Ids } from '../engine/ports/clock.ts';
import type { Dispatcher } from '../engine/ports/dispatcher.ts';
import type { MemberLogs } from '../engine/ports/logs.ts';
import type { CertificateIssuer, KeyVault } from '../engine/ports/pki.ts';
import type { TenantStore } from '../engine/ports/tenant-store.ts';
import type { RebuildReport, RebuildRequest } from '../features/4-lifecycle/rebuild/wire.ts';
import type { ApiCell } from '../model/cell.ts';
import type { Team } from '../model/team.ts';
import type { Authority } from './authority.ts';
import type { TenantDefaults } from './tenant-defaults.ts';

/** The dependencies of the API's routes. */
export interface ApiDeps {
  readonly store: TenantStore;
  readonly keyVault: KeyVault;
  readonly pki: CertificateIssuer;
  readonly clock: Clock;
  readonly ids: Pick<Ids, 'ulid' | 'clusterToken'>;
  readonly log: Log;
  /** Not empty. New tenants go into the emptiest one that is not closed. */
  readonly cells: readonly ApiCell[];
  /** Queues of one cell. */
  dispatcherOf(cell: ApiCell): Dispatcher;
  /** Lists the objects in a cell's backup bucket. */
  objectsOf(cell: ApiCell): Pick<BackupObjects, 'list'>;
  readonly descriptors: Pick<Descriptors, 'get' | 'list'>;
  /** Runs a rebuild in a function of the cell. */
  rebuild(cell: ApiCell, request: RebuildRequest): Promise<RebuildReport>;
  /** Buckets of other deployments that tenants may be restored from. */
  readonly restoreSources: readonly string[];
  sourceOf(bucket: string): SourceBucket;
  readonly uploads: UploadAccess;
  readonly downloads: DownloadAccess;
  readonly memberLogs: MemberLogs;
  readonly versions: VersionCatalog;
  /** The deployment's own defaults for new tenants. */
  readonly tenantDefaults?: TenantDefaults;
  readonly maxTenants: number;
  readonly maxTenantsPerCell: number;
  /** The setting `teams`. */
  readonly teams?: readonly Team[];
  readonly authority: Authority;
  /** The IPv4 blocks that callers must be in. Without any, every address may call. */
  readonly allowedCidrs?: readonly string[];
}

/** The dependencies of the whole API. If `cells` is a function, it is called once for each request. */
export interface AppDeps extends Omit<ApiDeps, 'cells'> {
  readonly cells: ApiDeps['cells'] | (() => Promise<ApiDeps['cells']>);
}
