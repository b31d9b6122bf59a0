// Decides what a record inherits when it takes over the data of another one, its source. `decisions` has an entry for each
// part of the tenant record, so a new part does not compile without one.

import { ownLabels } from '../../../../contracts/api/team-labels.ts';
import { highestAfter } from '../../../../contracts/etcd/revisions.ts';
import { isSameValue } from '../../../../contracts/lib/same-value.ts';
import type { TenantSpec } from '../../../../contracts/spec/spec.ts';
import { meaningOfUsers } from '../../../../contracts/spec/users.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { Team } from '../../../model/team.ts';
import { specForCopy } from '../../1-cluster/operations/deferred.ts';
import { inheritedUsers, withAccessRequested } from '../../1-cluster/users/changes.ts';
import { reachOf } from '../../2-records/backup/catalogue/own.ts';
import { withUnlisted } from '../../2-records/certificates/ca.ts';
import { mergedPki } from '../../2-records/certificates/merged-pki.ts';

type Kind =
  /** A deleted tenant is restored under its name. A restore in place keeps its record, and so has no successor. */
  | 'restore'
  /** A running or deleted tenant is restored under another name. */
  | 'clone'
  /** A running tenant is migrated into a new one, in any deployment. */
  | 'move'
  /** A tenant is restored under its name from the bucket of another deployment. */
  | 'failover'
  /** The same under another name. The source may keep running. */
  | 'remote-clone'
  /** The table has lost the newest record of a tenant, and the source is its copy in the bucket. */
  | 'rebuild';

/** The newest known state of the source, whichever point the data comes from. */
export type Source = Pick<TenantRecord, 'spec'> & {
  readonly [Part in keyof TenantRecord]?: TenantRecord[Part] | undefined;
} & {
  /** Set for a deleted tenant that is addressed by its ID. */
  readonly former?: object;
};

export interface Succession {
  readonly kind: Kind;
  /** Its `pki` is encrypted for the successor's deployment, and absent if the CA key is not available. */
  readonly source: Source;
  /** The fields of the spec that the request has chosen. */
  readonly stated?: Partial<TenantSpec>;
  /** The successor's team, if the labels that it fixes are to replace the source's. */
  readonly team?: Team | undefined;
  /** The source belongs to a team, and the successor does not belong to that one. */
  readonly leavesTeam?: boolean;
}

/**
 * `bound`: the part belongs to one tenant, with its members, backups and work. Only a rebuild, which continues the same
 * tenant, inherits it. A function returns the successor's value.
 */
type Decision<Part extends keyof TenantRecord> =
  | 'bound'
  | ((succession: Succession, own: TenantRecord, now: Date) => TenantRecord[Part]);

const decisions: { readonly [Part in keyof Required<TenantRecord>]: Decision<Part> } = {
  spec: inheritedSpec,

  // The users go wherever the data goes. Otherwise a certificate would create a removed user again.
  users: ({ kind, source: { users } }) => (kind === 'rebuild' ? users : inheritedUsers(users)),

  // The CA goes where the clients go. A descriptor may lack the last certificates that were issued.
  pki({ kind, source: { pki }, leavesTeam }, own, now) {
    if (pki === undefined) return undefined;
    if (kind === 'rebuild') return withUnlisted(mergedPki(pki, own.pki, now), now);
    if (kind === 'failover') return withUnlisted(pki, now);
    return kind === 'move' && !leavesTeam ? pki : undefined;
  },

  // No revision of a cluster in another deployment is used again. Deleted tenants of the name may have been failovers of
  // the same cluster, so the revisions of their incarnations are skipped too.
  highestRevision({ kind, source: { highestRevision = 0 } }, own) {
    if (kind === 'rebuild') return highestRevision;
    const isRemote = kind === 'failover' || kind === 'remote-clone';
    return isRemote ? highestAfter(highestRevision, own.incarnation.number - 1) : own.highestRevision;
  },

  // The other backups of a deleted source stay restorable. This does not apply to a source that is addressed by its ID,
  // because other tenants may have had the name in between.
  continues({ kind, source }, own) {
    if (kind === 'rebuild') return source.continues;
    if (kind !== 'restore') return undefined;
    return { from: source.former ? own.incarnation.number : reachOf(source), id: source.id };
  },

  // The identity, and where the tenant came from or went.
  schemaVersion: 'bound',
  tenantId: 'bound',
  id: 'bound',
  cell: 'bound',
  owner: 'bound',
  stackResources: 'bound',
  createdAt: 'bound',
  firstIncarnation: 'bound',
  importedFrom: 'bound',
  origin: 'bound',
  migration: 'bound',
  departure: 'bound',

  // The versions of the record, and the engine's state.
  recordVersion: 'bound',
  generation: 'bound',
  observedGeneration: 'bound',
  descriptor: 'bound',
  status: 'bound',
  schedule: 'bound',
  fence: 'bound',
  lease: 'bound',
  outbox: 'bound',

  // Work. The spec includes the values that deferred operations will set.
  operation: 'bound',
  deferred: 'bound',
  adjustments: 'bound',
  paused: 'bound',
  remediation: 'bound',
  handover: 'bound',
  restore: 'bound',
  work: 'bound',

  // The cluster, its resources and what was observed of them.
  incarnation: 'bound',
  members: 'bound',
  membership: 'bound',
  backups: 'bound',
  disks: 'bound',
  dns: 'bound',
  zones: 'bound',
  alarms: 'bound',
  health: 'bound',
  consistency: 'bound',
  slowness: 'bound',
  space: 'bound',
  sizing: 'bound',
  expiries: 'bound',
};

/** The spec of the successor. Routes need it before there is a record, to find it a place. */
export function inheritedSpec({ kind, source, stated, team, leavesTeam }: Succession): TenantSpec {
  if (kind === 'rebuild') return source.spec;
  const { labels, ...spec } = { ...specForCopy(source), ...stated };
  const own = team === undefined ? labels : ownLabels(team, labels);
  return {
    ...spec,
    ...(own !== undefined && Object.keys(own).length > 0 && { labels: own }),
    // The certificates of another team's own CAs must not open the successor.
    ...(leavesTeam && { clientCas: spec.clientCas.filter((ca) => !source.spec.clientCas.includes(ca)) }),
    ...(kind === 'remote-clone' && { dnsNames: [], deletionProtection: false }),
  };
}

/** @param own the successor's new record, or in a rebuild the one that is replaced */
export function inherit(own: TenantRecord, succession: Succession, now: Date): TenantRecord {
  const { kind, source } = succession;
  const parts: Record<string, unknown> = { ...(kind === 'rebuild' ? source : own) };
  for (const [part, decide] of Object.entries(decisions)) {
    if (decide === 'bound') continue;
    parts[part] = decide(succession, own, now);
    if (parts[part] === undefined) delete parts[part];
  }
  return withStatedAccess(parts as TenantRecord, source.spec);
}

/** If the request states other users or another state of authentication than the source has, that is a change of them. */
function withStatedAccess(successor: TenantRecord, { auth, users }: TenantSpec): TenantRecord {
  const { spec } = successor;
  if (spec.auth === auth && isSameValue(meaningOfUsers(spec.users), meaningOfUsers(users))) return successor;
  return withAccessRequested(successor, { ...successor, spec: { ...spec, auth, users } });
}
