// A move migrates a tenant to another cell or deployment. With this route, the CLI tells the old tenant how far the
// move has come: `held`, `moved` and `stopping`, or `released` after a rollback. Requests may be repeated or arrive
// late. Each names its attempt by `fence`, the ID of the alarm that blocks writes to the old cluster.

import {
  type Departure,
  departureSchema,
  describeDeparture,
} from '../../../../../contracts/api/migration/departure.ts';
import { isoTimeSchema, ulidSchema } from '../../../../../contracts/spec/names.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { recordRequest, requestReconcile } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { errorOf, whyNoMove } from '../../../../api-kit/refusals.ts';
import { changeTenant, documentOf } from '../../../../api-kit/tenant-access.ts';
import { hasMoved } from '../../../../engine/activity-of.ts';
import { dueNow } from '../../../../model/record/engine.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withDeparture } from '../departure.ts';
import { migrationAnswers, migrationRefusals } from './migration.ts';

const departureBodySchema = departureSchema.extend({
  state: departureSchema.shape.state.exclude(['stopped']),
  /** The id of the old tenant. */
  id: ulidSchema,
  /** For `held`: a request that arrives later is refused. */
  deadline: isoTimeSchema.optional(),
});

export const putDeparture = endpoint({
  method: 'put',
  path: '/v1/moves/{tenantId}/departure',
  operationId: 'putDeparture',
  schemaNames: { request: 'DepartureRequest' },
  access: { role: 'administrator', scope: 'deployment' },
  summary: 'Record a stage of a move on the old tenant',
  description:
    'Send `held` before the cluster is fenced: from then on it is not repaired or recovered, and has no alarms. ' +
    '`moved` follows the commit. `stopping` removes the DNS records and stops the members for good. Send `released` ' +
    'only after the attempt of the new tenant has been cancelled.',
  body: plainBody(departureBodySchema),
  answers: migrationAnswers,
  refusals: migrationRefusals,
  async handle({ params: { tenantId }, body: { id, deadline, ...wanted } }, context) {
    const { deps } = context;
    const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
      const now = deps.clock.now();
      if (newest.id !== id)
        throw new ApiError('conflict', `"${tenantId}" is another tenant than the one that is being moved.`);
      const next = hasMoved(newest) ? advanced(newest, wanted, now) : begun(newest, wanted, deadline, now);
      return next && dueNow(next, now);
    });
    if (changed) {
      await recordRequest(context, tenantId, eventOf(wanted));
      await requestReconcile(deps, tenant);
    }
    return { status: 200, body: await documentOf(deps, tenant) };
  },
});

/** For a tenant that is not being moved. Undefined if there is nothing to save. */
function begun(tenant: TenantRecord, wanted: Departure, deadline: string | undefined, now: Date) {
  const { tenantId, departure } = tenant;
  // A tenant that is not being moved has a `departure` only from an attempt that was rolled back.
  const isReleased = departure?.fence === wanted.fence;
  // A rollback is recorded even if its attempt never began here, so that a late request for `held` is refused.
  if (wanted.state === 'released') return isReleased ? undefined : { ...tenant, departure: wanted };
  if (wanted.state !== 'held' || isReleased || now > new Date(deadline ?? now))
    throw new ApiError('conflict', `This move of "${tenantId}" has not begun, or has ended.`);
  const refusal = whyNoMove(tenant);
  if (refusal) throw errorOf(refusal);
  return withDeparture(tenant, wanted, now);
}

const order: readonly Departure['state'][] = ['held', 'moved', 'stopping', 'stopped'];

/** For a tenant that is being moved. The stage only advances, unless the move is rolled back before the members stop. */
function advanced(tenant: TenantRecord, { state, fence }: Departure, now: Date) {
  const departure = tenant.departure!;
  const conflict = (more: string) =>
    new ApiError('conflict', `Tenant "${tenant.tenantId}" ${describeDeparture(departure)}${more}.`);
  if (departure.fence !== fence) {
    // The late rollback of another attempt must not release the current one.
    if (state === 'released') return undefined;
    throw conflict(' by another attempt');
  }
  const reached = order.indexOf(departure.state);
  if (state === 'released' && reached >= order.indexOf('stopping'))
    throw conflict(', and its members have been told to stop');
  const isNews = state === 'released' || order.indexOf(state) > reached;
  return isNews ? withDeparture(tenant, { ...departure, state }, now) : undefined;
}

function eventOf(departure: Departure): string {
  if (departure.state === 'released') return `The move to "${departure.to.tenantId}" is rolled back.`;
  const members = departure.state === 'stopping' ? 'are being stopped' : 'are no longer repaired';
  return `The tenant ${describeDeparture(departure)}. Its members ${members}.`;
}
