import { peerUrl } from '../../../../contracts/etcd/addresses.ts';
import { bumpFor } from '../../../../contracts/etcd/revisions.ts';
import { nextMembers } from '../../../model/members.ts';
import { handoverOf } from '../../../model/record/handover.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/**
 * Describes the cluster that a restore in place is going to start, so that its members can load the data while the old
 * cluster still serves. This is only a head start: a member that is later told to boot with other values loads its data
 * again.
 * @returns undefined unless the data is prepared and all new members have joined
 */
export function earlyLoadOf(tenant: TenantRecord) {
  const source = handoverOf(tenant)?.cause === 'restore' ? tenant.restore?.prepared?.source : undefined;
  const members = nextMembers(tenant).filter((member) => member.state === 'joined');
  if (source === undefined || members.length !== tenant.spec.members) return undefined;
  return {
    members,
    // Member names are random and never reused, so no other cluster has this token.
    token: [source.sha256.slice(0, 16), ...members.map(({ name }) => name)].join('-'),
    initialCluster: Object.fromEntries(members.map(({ name, ip }) => [name, peerUrl(ip)])),
    restore: { ...source, bumpRevision: bumpFor(tenant, source.revision) },
  };
}
