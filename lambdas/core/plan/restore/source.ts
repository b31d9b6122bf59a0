import { revisionsBeyond } from '../../../../contracts/etcd/revisions.ts';
import { recoveryOf } from '../../model/remediation.ts';
import type { Restore, RestoreSource } from '../../model/restore.ts';
import type { TenantRecord } from '../../model/tenant.ts';

/**
 * The revisions that a cluster loses when this state replaces it: all of them if the state is from a deleted tenant.
 */
export const lostBy = (
  { former, knownRevision }: Pick<Restore, 'former' | 'knownRevision'>,
  state: { readonly revision: number; readonly since: string },
): { revisions: number; since: string } =>
  former?.replaces === undefined
    ? { revisions: revisionsBeyond(state.revision, knownRevision), since: state.since }
    : { revisions: revisionsBeyond(0, knownRevision), since: former.replaces };

/** `madeOf` for a source that comes from the current cluster. */
export const ownState = ({ tenantId, incarnation }: TenantRecord) => ({
  tenantId,
  incarnation: incarnation.number,
});

/** A restore in place whose source is saved, and whose operation has begun to stop the old cluster. */
const restoreOf = ({ operation, restore, incarnation, status }: TenantRecord) =>
  operation?.kind === 'restore' &&
  restore?.operationId === operation.operationId &&
  restore.incarnation === incarnation.number &&
  status.phase === 'recovering'
    ? restore
    : undefined;

export const hibernationOf = ({ operation, hibernation, incarnation }: TenantRecord) =>
  operation?.kind === 'hibernate' &&
  hibernation?.operationId === operation.operationId &&
  hibernation.incarnation === incarnation.number
    ? hibernation
    : undefined;

export interface Fencing {
  readonly by: 'recover' | 'restore' | 'hibernate' | 'wake';
  readonly source: RestoreSource;
}

/**
 * The saved source that replaces the current cluster. It exists once the replacement is decided and the source is
 * stored in S3 (S5). Only then may all tasks be stopped, and the next incarnation may begin only from this source.
 */
export function fencingOf(tenant: TenantRecord): Fencing | undefined {
  const { operation, status } = tenant;
  // A restore takes precedence over a recovery, because the user has chosen the cluster's state.
  const restored = restoreOf(tenant)?.prepared?.source;
  if (restored !== undefined) return { by: 'restore', source: restored };
  const slept = hibernationOf(tenant)?.source;
  if (slept !== undefined) return { by: 'hibernate', source: slept };
  if (operation?.kind === 'wake' && status.phase === 'hibernated')
    return { by: 'wake', source: status.source };
  const recovered = recoveryOf(tenant)?.source;
  return recovered && { by: 'recover', source: recovered };
}
