import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import type { Answer } from '../../../../api-kit/idempotency.ts';
import { newOperation, record, requestReconcile } from '../../../../api-kit/operations.ts';
import { reasonBody } from '../../../../api-kit/reason-body.ts';
import { requireAccepted } from '../../../../api-kit/refusals.ts';
import { tenantAnswerSchema } from '../../../../api-kit/schemas.ts';
import { changeTenant, documentOf } from '../../../../api-kit/tenant-access.ts';
import { awaitsFinalBackup } from '../../../../model/deletion.ts';
import { dueNow } from '../../../../model/record/engine.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { endOfPause, teamOf } from '../../../../model/team.ts';
import { ended } from '../ended.ts';

const common = {
  method: 'post',
  answers: {
    200: { description: 'Nothing to change', schema: tenantAnswerSchema },
    202: { description: 'Done', schema: tenantAnswerSchema },
  },
  refusals: [404, 409, 413, 415, 422],
} as const;

export const pauseTenant = endpoint({
  ...common,
  path: '/v1/tenants/{tenantId}/pause',
  operationId: 'pauseTenant',
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Pause automation',
  description:
    'No new work begins, including repairs, until automation is resumed or the longest pause of the team has passed. A change of members that has begun first ' +
    'reaches a safe state, and a restore that has already stopped the cluster finishes. etcd and the nannies keep ' +
    'serving, and conditions stay up to date. The tenant can still be deleted.',
  body: reasonBody,
  async handle({ params: { tenantId }, body }, context) {
    const { arn } = context.caller;
    const reason = body.reason ?? 'no reason given';
    const now = context.deps.clock.now();
    const until = endOfPause(teamOf(context.deps.teams, tenantId), now);
    const paused = { since: now.toISOString(), by: arn, reason, ...(until && { until }) };
    return switchAutomation(context, tenantId, `Automation paused by ${arn}: ${reason}`, (tenant) =>
      tenant.paused === undefined ? { ...tenant, paused } : undefined,
    );
  },
});

export const resumeTenant = endpoint({
  ...common,
  path: '/v1/tenants/{tenantId}/resume',
  operationId: 'resumeTenant',
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Resume automation',
  body: undefined,
  async handle({ params: { tenantId } }, context) {
    const { arn } = context.caller;
    const now = context.deps.clock.now();
    return switchAutomation(context, tenantId, `Automation resumed by ${arn}`, ({ paused, ...tenant }) =>
      paused === undefined ? undefined : dueNow(tenant, now),
    );
  },
});

async function switchAutomation(
  context: Context,
  tenantId: string,
  text: string,
  change: (tenant: TenantRecord) => TenantRecord | undefined,
): Promise<Answer> {
  const { deps } = context;
  const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
    // A deletion may wait for a repair that the pause holds.
    const isPausedDeletion = newest.paused !== undefined && awaitsFinalBackup(newest);
    if (!isPausedDeletion) requireAccepted(newest, 'update');
    return change(newest);
  });
  const message = changed ? text : 'Nothing to change';
  const operation = ended(
    newOperation(context, tenantId, 'update', ''),
    'succeeded',
    message,
    deps.clock.now(),
  );
  if (changed) {
    await deps.store.putOperation(operation);
    await record(context, operation, 'done', message);
    await requestReconcile(deps, tenant);
  }
  return { status: changed ? 202 : 200, body: { tenant: await documentOf(deps, tenant), operation } };
}
