import { finalSnapshotKey } from '../../../contracts/backup/final-snapshot.ts';
import type { FinalSeal, StopAnswer, StopRequest } from '../../../contracts/wire/stop.ts';
import { hasActivity } from '../../engine/activity-of.ts';
import { dispatch } from '../../engine/dispatch.ts';
import { updateTenant } from '../../engine/update-tenant.ts';
import { isSnapshotNeeded } from '../../features/4-lifecycle/handover/final-seals.ts';
import { type DataMember, dataMembers } from '../../features/4-lifecycle/handover/witnesses.ts';
import { withMembers } from '../../model/members.ts';
import { snapshotPrefix } from '../../model/prefixes.ts';
import { handoverOf } from '../../model/record/handover.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import { admit } from './admit.ts';
import type { JoinCaller, JoinDeps } from './deps.ts';
import { recordObservation } from './timeline.ts';

const exit: StopAnswer = { next: 'exit' };

/**
 * Guides a nanny through an orderly stop, and records where its log ends. A member is sealed for good only once ECS shows
 * that its task is stopping, so one whose container is merely restarted comes back.
 *
 * @throws NotThisTaskError
 */
export async function stop(deps: JoinDeps, request: StopRequest, caller: JoinCaller): Promise<StopAnswer> {
  const admission = await admit(deps, request, caller);
  const known = admission.kind === 'member' ? senderIn(admission.tenant, request) : undefined;
  if (admission.kind !== 'member' || known === undefined) return exit;
  const { sealed } = request;
  if (sealed === undefined) {
    const [task] = await deps.runtime.describe(deps.cell, [known.taskArn]);
    return { next: task?.desiredStatus === 'STOPPED' ? 'seal' : 'wait' };
  }
  const { tenant, saved } = await updateTenant(deps, admission.tenant, (stored) =>
    withFinalSeal(deps, stored, request, sealed),
  );
  const member = tenant && senderIn(tenant, request);
  if (tenant === undefined || member === undefined) return exit;
  // Also for a repeated call, because the first may have failed after the save.
  await Promise.all([
    dispatch(deps, tenant, deps.clock.now(), { kind: 'changed' }),
    saved && recordObservation(deps, request, describe(member, request)),
  ]);
  const id = member.finalSeal?.uploading;
  if (id === undefined) return exit;
  return {
    next: 'upload',
    bucket: deps.cell.backupBucket,
    key: finalSnapshotKey(snapshotPrefix(tenant), id, member.name),
  };
}

/** The caller, unless the end of its log no longer matters. */
function senderIn(tenant: TenantRecord, { memberName, incarnation }: StopRequest): DataMember | undefined {
  if (hasActivity(tenant, 'deleting', 'vacating') || tenant.incarnation.number !== incarnation)
    return undefined;
  const handover = handoverOf(tenant);
  if (handover?.stage.name === 'start' && handover.durablySealed?.includes(memberName)) return undefined;
  return dataMembers(tenant).find(({ name }) => name === memberName);
}

function withFinalSeal(
  { ids, clock }: JoinDeps,
  tenant: TenantRecord,
  request: StopRequest,
  sealed: FinalSeal,
): TenantRecord | undefined {
  const member = senderIn(tenant, request);
  if (member === undefined) return undefined;
  const { finalSeal: before } = member;
  const hasUploaded = request.upload !== undefined;
  if (before !== undefined && !(hasUploaded && before.uploading)) return undefined;
  const ordered = !hasUploaded && isSnapshotNeeded(tenant, member) && { uploading: ids.ulid() };
  return withMembers(tenant, [
    { ...member, finalSeal: { ...sealed, at: clock.now().toISOString(), ...ordered } },
  ]);
}

function describe({ name, finalSeal }: DataMember, { upload }: StopRequest): string {
  if (upload?.problem !== undefined)
    return `${name}: its final snapshot failed: ${upload.problem.slice(0, 500)}`;
  if (upload !== undefined) return `${name}: its final snapshot is in the bucket.`;
  const { log, uploading } = finalSeal!;
  const more = uploading ? ' No quorum remains, so it uploads a final snapshot.' : '';
  return `${name}: its task is stopping, and its log ends at index ${log.index} of term ${log.term}.${more}`;
}
