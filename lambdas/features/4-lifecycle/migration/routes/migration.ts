// The routes that prepare and finish a migration, which copies a running etcd (the source) into a new tenant. The copy
// itself is in attempts.ts.

import * as z from 'zod';
import { sourceIdentitySchema } from '../../../../../contracts/api/migration/source-identity.ts';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { newOperation, record, requestReconcile } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { requireAccepted } from '../../../../api-kit/refusals.ts';
import { changeTenant, documentOf } from '../../../../api-kit/tenant-access.ts';
import { type TenantDocument, tenantDocumentSchema } from '../../../../api-kit/tenant-document.ts';
import { activityOf } from '../../../../engine/activity-of.ts';
import { dueNow } from '../../../../model/record/engine.ts';
import {
  isCommitted,
  type Migration,
  membersUntil,
  waitingHours,
  withMigration,
} from '../../../../model/record/migration.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { lastOf } from '../../../2-records/backup/catalogue/last.ts';

export const migrationAnswers = { 200: { description: 'The tenant', schema: tenantDocumentSchema } };
export const migrationRefusals = [404, 409, 413, 415, 422];

interface Changed {
  readonly tenant: TenantRecord;
  /** For the timeline. */
  readonly event?: string;
}

/**
 * Changes a tenant's migration in one conditional save, and wakes its controller.
 * @param change undefined if the request is a repetition
 */
export async function changeMigration(
  context: Context,
  tenantId: string,
  change: (tenant: TenantRecord, migration: Migration, now: Date) => Changed | undefined,
): Promise<TenantDocument> {
  const { deps } = context;
  let event: string | undefined;
  const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
    requireAccepted(newest, 'update');
    if (newest.migration === undefined)
      throw new ApiError('conflict', `Tenant "${tenantId}" was not created by a migration.`);
    const now = deps.clock.now();
    const result = change(newest, newest.migration, now);
    event = result?.event;
    return result && dueNow(result.tenant, now);
  });
  if (changed) await requestReconcile(deps, tenant);
  // The backup function copies the record to the bucket, so that a rebuild of the table knows that the migration has
  // ended.
  if (changed && tenant.migration?.finishedAt) await requestReconcile(deps, tenant, 'backup');
  if (changed && event !== undefined) {
    const { operationId } = tenant.operation ?? newOperation(context, tenantId, 'update', '');
    await record(context, { tenantId, operationId }, 'decided', event);
  }
  return documentOf(deps, tenant);
}

/** @throws ApiError unless the tenant can still take a copy of its source */
export function requireMigrating(tenant: TenantRecord): void {
  if (activityOf(tenant).name === 'migrating') return;
  throw new ApiError('conflict', `The cutover of "${tenant.tenantId}" is already committed.`);
}

const prepareBodySchema = z.strictObject({ identity: sourceIdentitySchema.optional() });

export const prepareMigration = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/migration/prepare',
  operationId: 'prepareMigration',
  schemaNames: { request: 'MigrationPrepareRequest' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Keep the members of a migration waiting',
  description: `Members wait for ${waitingHours} more hours. If they have been stopped, new ones are launched. \`identity\` replaces what is recorded about the source.`,
  body: plainBody(prepareBodySchema, true),
  answers: migrationAnswers,
  refusals: migrationRefusals,
  async handle({ params: { tenantId }, body: known }, context) {
    const body = await changeMigration(context, tenantId, (tenant, _migration, now) => {
      requireMigrating(tenant);
      return { tenant: withMigration(tenant, { ...known, membersUntil: membersUntil(now) }) };
    });
    return { status: 200, body };
  },
});

const finishBodySchema = z.strictObject({
  /**
   * `unchanged` and `unchecked` end the migration. `changed` only records that the source has taken writes, and
   * `unfenced` that it would accept them. Both page.
   */
  source: z.enum(['unchanged', 'unchecked', 'changed', 'unfenced']),
  /** It is not known that the source has stopped, so the leases keep the extra time (grace) that the cutover gave them. */
  graceRunsOn: z.boolean().default(false),
  /** For `changed`: what was found. */
  problem: z.string().min(1).max(500).optional(),
});

export const finishMigration = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/migration/finish',
  operationId: 'finishMigration',
  schemaNames: { request: 'MigrationFinishRequest' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Record the end of a migration',
  description:
    'Send this once the source has stopped. The tenant must have a backup of its own. Afterwards, the migration ' +
    'cannot be cancelled.',
  body: plainBody(finishBodySchema),
  answers: migrationAnswers,
  refusals: migrationRefusals,
  async handle({ params: { tenantId }, body: { source, graceRunsOn, problem = 'it has changed' } }, context) {
    const body = await changeMigration(context, tenantId, (tenant, migration, now) => {
      if (!isCommitted(tenant))
        throw new ApiError(
          'conflict',
          `"${tenantId}" has not been cut over. First run: nanny migrate ${tenantId}`,
        );
      if (source === 'changed') {
        const event = `The source has taken writes since the cutover, which this tenant lacks: ${problem}.`;
        return { tenant: withMigration(tenant, { diverged: problem }), event };
      }
      if (source === 'unfenced') {
        const event = 'The source is not fenced, so two clusters accept writes.';
        return migration.unfenced ? undefined : { tenant: withMigration(tenant, { unfenced: true }), event };
      }
      return finished(tenant, source === 'unchanged', graceRunsOn, now);
    });
    return { status: 200, body };
  },
});

function finished(
  tenant: TenantRecord,
  isChecked: boolean,
  graceRunsOn: boolean,
  now: Date,
): Changed | undefined {
  const { tenantId } = tenant;
  const { graceRunsOn: wasGraceRunning, ...migration } = tenant.migration!;
  // A migration that is finished already can only have its grace ended.
  if (migration.finishedAt !== undefined) {
    const event = 'The stop of the source is confirmed, and the grace of the leases has ended.';
    return wasGraceRunning && !graceRunsOn ? { tenant: { ...tenant, migration }, event } : undefined;
  }
  // The uploaded copy expires, so the source's data is needed until the tenant has a backup of its own.
  if (lastOf(tenant) === undefined) {
    const message = `"${tenantId}" has no backup yet. Keep the source's data, and try again when it has one: nanny backup create ${tenantId} --wait`;
    throw new ApiError('not-available', message, { 'retry-after': '5' });
  }
  const state = graceRunsOn
    ? 'The source no longer answers, and the grace of the leases runs on'
    : 'The stop of the source is confirmed';
  const checked = isChecked ? 'had taken no write when it was last checked' : 'was not checked for writes';
  return {
    tenant: withMigration(tenant, { finishedAt: now.toISOString(), ...(graceRunsOn && { graceRunsOn }) }),
    event: `The migration is finished. ${state}. The source ${checked}.`,
  };
}
