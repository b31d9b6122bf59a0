import { isPatchOf, versionToRun } from '../../etcd/substitute.ts';
import {
  acceptedVersions,
  type EtcdVersions,
  etcdVersions,
  knownVersion,
  newestOfMinor,
  shippedVersions,
  versionsInState,
} from '../../etcd/versions.ts';
import { compareVersions } from '../../lib/version-order.ts';

/** What this deployment offers: the binaries that its image carries. */
export interface VersionCatalog {
  readonly default: string;
  readonly offered: readonly string[];
}

export type VersionChoice =
  | { readonly ok: true; readonly version: string }
  | { readonly ok: false; readonly message: string };

const offeredText = (catalog: VersionCatalog): string =>
  [...catalog.offered]
    .sort((a, b) => compareVersions(b, a))
    .map((version) => (version === catalog.default ? `${version} (default)` : version))
    .join(', ');

/** Whether the setting etcdPatches could have added this version. */
const isUnlistedPatch = (version: string, known: EtcdVersions): boolean =>
  /^\d+\.\d+\.\d+$/.test(version) &&
  knownVersion(version, known) === undefined &&
  shippedVersions.some((each) => isPatchOf(version, each));

/** A spec that names an entry of etcdPatches stays valid when a later patch release replaces that entry. */
const isAccepted = ({ offered }: VersionCatalog, version: string, known: EtcdVersions): boolean =>
  acceptedVersions(offered).includes(version) ||
  (isUnlistedPatch(version, known) && versionToRun(version, offered) !== undefined);

/** How to add a version that this deployment lacks. */
function remedyFor(wanted: string, known: EtcdVersions): string {
  const supported = versionsInState('supported', known);
  const version = shippedVersions.includes(wanted) ? wanted : newestOfMinor(wanted, supported);
  if (version === undefined) {
    return isUnlistedPatch(wanted, known)
      ? '. To add it, put it and its checksum into the setting etcdPatches and deploy again'
      : '';
  }
  return `. ${stepsToAdd(version, wanted)}`;
}

const stepsToAdd = (version: string, typed = version): string =>
  `To add it on AWS, include ${version} in the setting etcdVersions and deploy again. ` +
  `On the local cloud, run "nanny local fetch ${typed}" and restart the cloud`;

/** The steps that add a shipped version to the deployment. Undefined if a spec can name it already. */
export const howToAdd = (catalog: VersionCatalog, version: string): string | undefined =>
  isAccepted(catalog, version, etcdVersions) ? undefined : stepsToAdd(version);

/** Why no deployment accepts this version. */
export function versionProblem(wanted: string, known: EtcdVersions = etcdVersions): string | undefined {
  if (!/^\d+\.\d+(\.\d+)?$/.test(wanted)) return 'must be a version such as 3.6.18 or a minor such as 3.6';
  const entry = knownVersion(wanted, known);
  return entry?.state === 'refused' ? `etcd ${wanted} is refused: ${entry.reason}` : undefined;
}

/** Exact version, or a minor (`3.6`), whose newest offered patch is taken. */
export function chooseVersion(
  catalog: VersionCatalog,
  wanted: string | undefined,
  known: EtcdVersions = etcdVersions,
): VersionChoice {
  if (wanted === undefined) return { ok: true, version: catalog.default };
  const offered = `offered: ${offeredText(catalog)}${remedyFor(wanted, known)}`;
  if (/^\d+\.\d+$/.test(wanted)) {
    const version = newestOfMinor(wanted, catalog.offered);
    return version === undefined
      ? { ok: false, message: `no version of etcd ${wanted} is offered here; ${offered}` }
      : { ok: true, version };
  }
  if (isAccepted(catalog, wanted, known)) return { ok: true, version: wanted };
  const why =
    versionProblem(wanted, known) ??
    (knownVersion(wanted, known) === undefined
      ? `etcd ${wanted} is not a version this project knows`
      : `etcd ${wanted} is not included in this deployment`);
  return { ok: false, message: `${why}; ${offered}` };
}
