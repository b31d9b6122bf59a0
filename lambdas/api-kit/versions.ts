import { howToAdd, type VersionCatalog } from '../../contracts/api/requests/choose-version.ts';
import { versionToRun } from '../../contracts/etcd/substitute.ts';
import {
  acceptedVersions,
  deprecationOf,
  type EtcdVersions,
  etcdVersions,
  isUnsafe,
  knownVersion,
  minorOf,
  newestOfMinor,
  versionsInState,
} from '../../contracts/etcd/versions.ts';
import { ApiError } from './problem.ts';

/** The default is exempt: it is unsafe only if the image has nothing better, as on a local cloud without Go. */
const isClosedToNewTenants = (catalog: VersionCatalog, version: string): boolean =>
  isUnsafe(version) && version !== catalog.default;

/** For the version that a request has chosen for a new tenant. @throws ApiError `version-refused` */
export function requireSafeVersion(catalog: VersionCatalog, version: string): string {
  if (!isClosedToNewTenants(catalog, version)) return version;
  const { reason, successor } = deprecationOf(version)!;
  const steps = howToAdd(catalog, successor);
  throw new ApiError(
    'version-refused',
    `A new tenant cannot run etcd ${version}: ${reason}. Use ${successor}, or ${minorOf(version)} for the newest patch release.` +
      (steps === undefined ? '' : ` This deployment lacks ${successor}. ${steps}.`),
  );
}

/**
 * The version for a new tenant that takes its spec from a backup. If that release is unsafe, or this deployment does not
 * accept it, it is the newest one of the same minor version. That may be unsafe too, because data must stay restorable.
 * @throws ApiError `version-refused`
 */
export function inheritedVersion(catalog: VersionCatalog, version: string): string {
  const minor = minorOf(version);
  const isKept = acceptedVersions(catalog.offered).includes(version) && !isUnsafe(version);
  const chosen = isKept ? version : newestOfMinor(minor, catalog.offered);
  if (chosen !== undefined) return chosen;
  throw new ApiError(
    'version-refused',
    `The tenant runs etcd ${minor}, which this deployment does not offer. Add it to the setting etcdVersions.`,
  );
}

export interface VersionsDocument {
  default: string;
  offered: {
    version: string;
    minor: string;
    state: string;
    reason: string | null;
    unsafe?: true;
    runsAs?: string;
  }[];
  refused: { version: string; reason: string }[];
}

export function versionsDocument(
  catalog: VersionCatalog,
  known: EtcdVersions = etcdVersions,
): VersionsDocument {
  return {
    default: catalog.default,
    offered: acceptedVersions(catalog.offered).map((version) => {
      const deprecation = deprecationOf(version);
      const runsAs = versionToRun(version, catalog.offered)!;
      return {
        version,
        minor: minorOf(version),
        state: deprecation ? 'deprecated' : 'supported',
        reason: deprecation?.reason ?? null,
        ...(isUnsafe(version) && { unsafe: true as const }),
        ...(runsAs !== version && { runsAs }),
      };
    }),
    refused: versionsInState('refused', known).map((version) => ({
      version,
      reason: knownVersion(version, known)?.reason ?? '',
    })),
  };
}
