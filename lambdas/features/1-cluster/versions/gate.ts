import { etcdVersions, knownVersion } from '../../../../contracts/etcd/versions.ts';
import type { VersionGate } from './version-rules.ts';

/** The project's etcd version data, in the form that the core's rules need. */
export const versionGate: VersionGate = {
  upgrades: etcdVersions.upgrades,
  refusal: (version) => {
    const entry = knownVersion(version);
    return entry?.state === 'refused' ? entry.reason : undefined;
  },
};
