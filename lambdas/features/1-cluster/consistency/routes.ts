// The route with which an operator decides a *dispute*, in which the members' data differs, by naming the member to
// trust.

import * as z from 'zod';
import { NotFoundError } from '../../../../contracts/lib/errors.ts';
import { memberNameSchema, tenantIdSchema } from '../../../../contracts/spec/names.ts';
import { dataLossIn } from '../../../../contracts/wire/released-texts.ts';
import { endpoint } from '../../../api-kit/endpoint.ts';
import { newOperation, record, requestReconcile } from '../../../api-kit/operations.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { tenantAnswerSchema } from '../../../api-kit/schemas.ts';
import { changeTenant, documentOf } from '../../../api-kit/tenant-access.ts';
import { hasActivity } from '../../../engine/activity-of.ts';
import { membersIn, namesOf } from '../../../model/members.ts';
import { disputeOf, isSettled } from '../../../model/record/consistency.ts';
import { dueNow } from '../../../model/record/engine.ts';
import { handoverOf } from '../../../model/record/handover.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { leavesDisk } from '../disks/ownership.ts';
import { withDispute } from './changes.ts';

export const trustMember = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/members/{member}/trust',
  operationId: 'trustMember',
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Choose the copy of the data to keep',
  description:
    'For a tenant whose members have different data, if neither independent members nor a verified backup show ' +
    'which is right. The repair keeps this member and those with the same hash, and replaces all others, ' +
    'including those without a comparable hash after one minute. Their ' +
    'EBS volumes are kept for seven days. A recovery starts from this member or its disk. A choice that can have no ' +
    'effect is refused.',
  params: z.strictObject({ tenantId: tenantIdSchema, member: memberNameSchema }),
  answers: { 202: { description: 'Accepted', schema: tenantAnswerSchema } },
  refusals: [404, 409, 422],
  async handle({ params: { tenantId, member } }, context) {
    const { deps, caller } = context;
    const trusted = { members: [member], because: `${caller.arn} has chosen ${member}` };
    const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
      requireChoice(newest, member);
      const [dispute, now] = [disputeOf(newest), deps.clock.now()];
      // The same choice has been made before.
      if (dispute?.chosenAt && dispute.trusted?.members.join() === member) return undefined;
      return withDispute(dueNow(newest, now), { trusted, rejected: [], chosenAt: now.toISOString() });
    });
    const { operationId } = tenant.remediation!;
    const message = `The data of ${member} is chosen as the right copy.`;
    if (changed) await record(context, { tenantId, operationId }, 'decided', message);
    await requestReconcile(deps, tenant);
    const stored = await deps.store.getOperation(tenantId, operationId);
    const operation = stored ?? { ...newOperation(context, tenantId, 'remediate', message), operationId };
    return { status: 202, body: { tenant: await documentOf(deps, tenant), operation } };
  },
});

/** Throws unless there is a dispute to decide, and the data of this member can still be used. */
function requireChoice(tenant: TenantRecord, name: string): void {
  const { tenantId } = tenant;
  const voters = membersIn(tenant, 'voting');
  if (disputeOf(tenant) === undefined || isSettled(tenant) || hasActivity(tenant, 'deleting'))
    throw new ApiError(
      'conflict',
      `The members of "${tenantId}" are not known to differ, so there is nothing to choose.`,
    );
  if (tenant.remediation === undefined)
    throw new ApiError('conflict', `The repair of "${tenantId}" has not begun. Try again in a minute.`);
  // A *handover* replaces the whole cluster, in a recovery or a restore.
  const { cause, stage, saved = [] } = handoverOf(tenant) ?? {};
  if (cause === 'restore' || stage?.name === 'start')
    throw new ApiError(
      'conflict',
      `A new cluster of "${tenantId}" is already starting. Wait until it has formed.`,
    );
  // The recovery has saved a snapshot of this member, so the member itself is no longer needed.
  if (saved.some(({ from }) => from === name)) return;
  const member = voters.find((voter) => voter.name === name);
  if (member === undefined)
    throw new NotFoundError(
      `Tenant "${tenantId}" has no voting member "${name}". Its voters: ${namesOf(voters) || 'none'}.`,
    );
  const problem = whyNoEffect(tenant, member);
  if (problem !== undefined)
    throw new ApiError('conflict', `The data of ${name} cannot be chosen: ${problem}.`);
}

/** Why the repair could not keep this member's data. */
function whyNoEffect(tenant: TenantRecord, member: MemberIn<'voting'>): string | undefined {
  const { name, seen, taskStopped, finalSeal } = member;
  const handover = handoverOf(tenant);
  const exit = dataLossIn(seen?.problem);
  // Its task has stopped or is stopping (`finalSeal`), or it has lost its data. A member whose etcd only refuses to start
  // because its data differs still has that data.
  const hasStopped =
    (taskStopped ?? finalSeal) !== undefined || (exit !== undefined && exit !== 'data-differs');
  // With a quorum, the repair keeps only running members.
  if (handover === undefined && tenant.remediation?.quorumLostSince === undefined) {
    return hasStopped || exit
      ? 'its etcd does not run, and the others have a quorum. Choose a running member with the same copy, or see "nanny docs not-writable"'
      : undefined;
  }
  // A recovery can also start from a stopped member: from its final snapshot, which is possible as long as the backups
  // have not been listed, or from its disk.
  if (!hasStopped || (finalSeal && !handover?.listing?.backups)) return undefined;
  const disks = handover?.listing?.disks;
  const mayBeRead = disks?.some(
    (disk) => disk.member === name && !['gone', 'useless'].includes(disk.found?.kind ?? ''),
  );
  return (mayBeRead ?? leavesDisk(tenant, member))
    ? undefined
    : 'it is lost, and has left no usable disk. Choose another member';
}
