// Decides whether an operation can be cancelled, and how. One that has changed nothing ends at once. One that has begun
// is *turned*: it continues, but back to the previous state. Some cannot be stopped safely, and are refused.
//
// A record holds one current `operation`, one repair (`remediation`), and a list of waiting or concurrent ones
// (`deferred`).

import { hasActivity } from '../../../engine/activity-of.ts';
import { hasChangeBegun } from '../../../engine/phase.ts';
import { handoverOf } from '../../../model/record/handover.ts';
import { withoutReplaceRequests } from '../../../model/record/membership.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { needsNoLease } from '../../1-cluster/operations/deferred.ts';
import { membersWithOpenWatches } from '../../1-cluster/users/watches.ts';
import { withoutBackupRequest } from '../../2-records/backup/changes.ts';
import { withoutRotation } from '../../2-records/certificates/changes.ts';
import { withRestoreFailed } from '../../2-records/restore-source/changes.ts';
import { withoutOperation } from '../../4-lifecycle/handover/supersede.ts';

/** The result of ending an operation early. */
export type Ending =
  /** The operation has been removed from the record. */
  | { readonly kind: 'ended'; readonly tenant: TenantRecord }
  /** The operation continues until it has undone what it changed. */
  | { readonly kind: 'turned'; readonly tenant: TenantRecord }
  /** Stopping halfway would be worse than finishing. `reason` says why, and when the operation will end. */
  | { readonly kind: 'refused'; readonly reason: string }
  | { readonly kind: 'unknown' };

type Ref = NonNullable<TenantRecord['operation']>;

const refused = (reason: string): Ending => ({ kind: 'refused', reason });

/**
 * Ends an operation early, on request (`nanny cancel`) or at its time limit (features/1-cluster/operations/limits.ts).
 * @param why the reason, for the operation and the timeline
 */
export function cancel(tenant: TenantRecord, operationId: string, why: string): Ending {
  const { operation, deferred, remediation } = tenant;
  if (remediation?.operationId === operationId) {
    return refused(
      `it is a repair, which ends when the cluster is healthy. To suspend automation: nanny pause ${tenant.tenantId}`,
    );
  }
  if (operation?.operationId === operationId) return cancelFirst(tenant, operation, why);
  const entry = deferred?.find((each) => each.operationId === operationId);
  if (entry === undefined) return { kind: 'unknown' };
  if (entry.kind === 'delete') return refuseForDelete(tenant);
  if (entry.begun) {
    const first =
      operation === undefined ? 'it resumes within a minute' : `the ${operation.kind} takes precedence`;
    return refused(`it had begun and was interrupted; ${first}. It can be cancelled after that`);
  }
  const next = withoutOperation(tenant, operationId);
  // Backups and drills need no lease, because they do not change the cluster.
  return needsNoLease(entry)
    ? { kind: 'ended', tenant: withoutBackupRequest(next, entry) }
    : withoutWork(next, entry);
}

function cancelFirst(tenant: TenantRecord, operation: Ref, why: string): Ending {
  const { tenantId, restore } = tenant;
  // A restore or hibernation replaces or stops the whole cluster in a *handover*, which at some point becomes
  // irreversible.
  const handover = handoverOf(tenant)?.operationId === operation.operationId ? tenant.handover : undefined;
  // It was cancelled before, and is still undoing its change.
  if (operation.cancelled !== undefined) return { kind: 'turned', tenant };
  switch (operation.kind) {
    case 'create':
      return refuseForCreate(tenant);
    case 'delete':
      return refuseForDelete(tenant);
    case 'wake':
      return refused(
        `members are being started. Once they serve, the tenant can be hibernated again. If they cannot start, restore a backup instead: nanny restore ${tenantId} --to newest`,
      );
    case 'restore':
      if (restore?.operationId !== operation.operationId) break;
      return cancelRestore(tenant, operation, why, handover?.isIrreversible || restore.begunAt !== undefined);
    case 'hibernate':
      if (!hasActivity(tenant, 'hibernated') && !handover?.isIrreversible) {
        if (handover === undefined) break;
        return { kind: 'turned', tenant: withMark(tenant, operation, why) };
      }
      return refused(
        `its members are already being stopped. When the tenant is hibernated, run: nanny wake ${tenantId}`,
      );
  }
  const begun = operation.begun || hasChangeBegun(tenant);
  return begun
    ? turnBack(tenant, operation, why)
    : withoutWork(takenBack(withoutOperation(tenant, operation.operationId), operation), operation);
}

const refuseForDelete = ({ tenantId }: TenantRecord): Ending =>
  refused(
    `a deletion cannot be undone. It ends when all tasks of the tenant have stopped. To delete without a final backup: nanny delete ${tenantId} --yes --no-final-backup`,
  );

function refuseForCreate({ tenantId, migration }: TenantRecord): Ending {
  return refused(
    migration === undefined
      ? `to remove a tenant that is no longer needed, delete it: nanny delete ${tenantId} --yes`
      : `it is a migration. To give it up: nanny migrate abort ${tenantId}`,
  );
}

function cancelRestore(tenant: TenantRecord, operation: Ref, why: string, isTooLate: boolean): Ending {
  if (!isTooLate) return { kind: 'turned', tenant: withRestoreFailed(withMark(tenant, operation, why), why) };
  return refused(
    'the old cluster is already being stopped. The restore ends when the new cluster serves. If that cannot start, restore something else',
  );
}

const withMark = (
  tenant: TenantRecord,
  { before: _before, ...operation }: Ref,
  cancelled: string,
): TenantRecord => ({
  ...tenant,
  operation: { ...operation, cancelled },
});

/** Restores the fields of the spec that the operation has changed, whose former values are in `before`. */
const takenBack = (tenant: TenantRecord, { before }: Ref): TenantRecord =>
  before === undefined
    ? tenant
    : { ...tenant, spec: { ...tenant.spec, ...before }, generation: tenant.generation + 1 };

/** Ends an operation that has not begun to change the cluster. */
function withoutWork(tenant: TenantRecord, { kind }: Ref): Ending {
  const end = (next: TenantRecord): Ending => ({ kind: 'ended', tenant: asSettled(next) });
  if (kind === 'replace') return end(withoutReplaceRequests(tenant));
  if (kind !== 'rotate-ca' || tenant.pki?.rollover === undefined) return end(tenant);
  return tenant.pki.rollover.phase === 'wanted' ? end(withoutRotation(tenant)) : refused(twoAuthorities);
}

const twoAuthorities =
  'members already trust two certificate authorities, and only completing the rotation removes one of them. It continues automatically, in the maintenance window if there is one';

/** Marks the spec as reached, unless another operation still wants to change the cluster. */
const asSettled = (tenant: TenantRecord): TenantRecord =>
  tenant.operation !== undefined || tenant.deferred?.some(({ wanted }) => wanted !== undefined)
    ? tenant
    : { ...tenant, observedGeneration: tenant.generation };

/** Lets an operation that has begun undo its change, by the same safe steps. */
function turnBack(tenant: TenantRecord, operation: Ref, why: string): Ending {
  const { kind, before } = operation;
  const turned = (next: TenantRecord): Ending => ({
    kind: 'turned',
    tenant: withMark(takenBack(next, operation), operation, why),
  });
  switch (kind) {
    case 'replace':
      return turned(withoutReplaceRequests(tenant));
    case 'scale':
    case 'resize':
      return before === undefined
        ? refused(
            "the record does not hold the tenant's previous member count or size. Set the values that you want instead, and this operation will apply them",
          )
        : turned(tenant);
    case 'patch': {
      const made = Object.values(tenant.members).some(
        (member) => member.made?.version !== undefined && member.made.version !== before?.version,
      );
      return before?.version === undefined || made
        ? refused(
            'members with the new version or image have been launched, and a cluster must not stay mixed. The operation ends when all members match',
          )
        : turned(tenant);
    }
    case 'rotate-ca':
      return tenant.pki?.rollover?.phase === 'wanted'
        ? turned(withoutRotation(tenant))
        : refused(twoAuthorities);
    case 'withdraw':
      // The certificates stay revoked.
      return membersWithOpenWatches(tenant).length > 0
        ? refused('users that have lost access may still have open watches')
        : turned(tenant);
    default:
      return refused('it ends by itself');
  }
}
