import * as z from 'zod';
import { NotFoundError } from '../../../../../contracts/lib/errors.ts';
import { memberNameSchema, tenantIdSchema } from '../../../../../contracts/spec/names.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { newOperation, recordMerged, requestReconcile } from '../../../../api-kit/operations.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { replaceBody } from '../../../../api-kit/reason-body.ts';
import { requireAccepted } from '../../../../api-kit/refusals.ts';
import { tenantAnswerSchema } from '../../../../api-kit/schemas.ts';
import { announce, hurried, hurriedText, refOf, withOperation } from '../../../../api-kit/start-operation.ts';
import { changeTenant, documentOf } from '../../../../api-kit/tenant-access.ts';
import { replaceRequestsOf, withReplaceRequests } from '../../../../model/record/membership.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

export const replaceMember = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/members/{member}/replace',
  operationId: 'replaceMember',
  schemaNames: { request: 'ReplaceRequest' },
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Replace one member',
  description:
    'A new member joins in the same zone before the old member is removed, so redundancy never drops. An unhealthy ' +
    'member is removed first, without the wait for its recovery. Repeating the request for the same member returns ' +
    'the same operation. The old member is removed after clients have had time to discover another member ' +
    '(`clientRefreshSeconds`); `fast: true` skips this wait.',
  params: z.strictObject({ tenantId: tenantIdSchema, member: memberNameSchema }),
  body: replaceBody,
  answers: { 202: { description: 'Accepted', schema: tenantAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId, member }, body }, context) {
    const { deps, caller } = context;
    const reason = body.reason ?? `requested by ${caller.arn}`;
    const text = `Replacement of ${member} requested: ${reason}`;
    const operation = {
      ...newOperation(context, tenantId, 'replace', text),
      ...(body.fast && { fast: true as const }),
    };
    const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
      // This member is being replaced already. A repeated request can only make that operation fast.
      if (newest.operation?.kind === 'replace' && replaceRequestsOf(newest)[member] !== undefined)
        return body.fast ? hurried(newest, deps.clock.now()) : undefined;
      requireMember(newest, member);
      requireAccepted(newest, 'replace');
      requireVoting(newest, member);
      return withReplaceRequests(withOperation(newest, operation, deps.clock.now()), { [member]: reason });
    });
    // The record names the new operation, or the earlier one if the request is a repetition. Whichever it is, it is
    // announced unless its item has been stored already.
    const current = { ...operation, ...refOf(tenant.operation!) };
    let stored = await deps.store.getOperation(tenantId, current.operationId);
    if (stored === undefined) await announce(context, tenant, current);
    else if (changed) {
      stored = await recordMerged(context, stored, `The replacement in progress is now fast: ${hurriedText}`);
      await requestReconcile(deps, tenant);
    }
    return { status: 202, body: { tenant: await documentOf(deps, tenant), operation: stored ?? current } };
  },
});

function requireMember(tenant: TenantRecord, name: string): void {
  if (tenant.members[name] !== undefined) return;
  const names = Object.keys(tenant.members).sort().join(', ');
  throw new NotFoundError(
    `Tenant "${tenant.tenantId}" has no member "${name}". Its members: ${names || 'none yet'}.`,
  );
}

function requireVoting(tenant: TenantRecord, name: string): void {
  const member = tenant.members[name]!;
  if (member.state === 'voting') return;
  throw new ApiError(
    'conflict',
    `Member ${name} is ${member.state}: only a voting member can be replaced. The control plane handles the other members automatically.`,
  );
}
