import { compareVersions, minorOf } from '../../contracts/etcd/versions.ts';

export interface OutdatedMinor {
  readonly minor: string;
  /** The newest supported version of this minor. */
  readonly current: string;
  /** Upstream releases of this minor that are newer than `current`, oldest first. */
  readonly newer: readonly string[];
}

export interface NewMinor {
  readonly minor: string;
  readonly latest: string;
}

export interface OutdatedReport {
  readonly stale: boolean;
  /** Supported minors that have newer patch releases, oldest first. */
  readonly patches: readonly OutdatedMinor[];
  /** Upstream minors that are newer than every supported one, oldest first. */
  readonly minors: readonly NewMinor[];
}

/** Compares the supported versions with upstream releases. Both lists hold exact versions, in any order. */
export function findOutdated(supported: readonly string[], releases: readonly string[]): OutdatedReport {
  const patches = newestPerMinor(supported)
    .map((current) => ({
      minor: minorOf(current),
      current,
      newer: releases
        .filter((release) => minorOf(release) === minorOf(current) && compareVersions(release, current) > 0)
        .sort(compareVersions),
    }))
    .filter(({ newer }) => newer.length > 0);
  const minors = newestPerMinor(releases)
    .map((latest) => ({ minor: minorOf(latest), latest }))
    .filter(({ minor }) => supported.every((version) => compareVersions(`${minor}.0`, version) > 0));
  return { stale: patches.length > 0 || minors.length > 0, patches, minors };
}

export function formatOutdated({ stale, patches, minors }: OutdatedReport): string {
  if (!stale) return 'The supported etcd versions are up to date.';
  return [
    ...patches.map(
      ({ minor, current, newer }) => `etcd ${minor}: ${current} is outdated; newer: ${newer.join(', ')}`,
    ),
    ...minors.map(({ minor, latest }) => `etcd ${minor}: new minor version; latest: ${latest}`),
    'To update contracts/etcd/etcd-versions.json, see docs/development/etcd-binaries.md#adding-a-version.',
  ].join('\n');
}

function newestPerMinor(versions: readonly string[]): string[] {
  const sorted = [...versions].sort(compareVersions);
  return [...new Map(sorted.map((version) => [minorOf(version), version])).values()];
}
