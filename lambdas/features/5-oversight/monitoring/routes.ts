import * as z from 'zod';
import { reasonSchema } from '../../../../contracts/api/plain-text.ts';
import { endpoint } from '../../../api-kit/endpoint.ts';
import { recordRequest, requestReconcile } from '../../../api-kit/operations.ts';
import { plainBody } from '../../../api-kit/plain-body.ts';
import { changeTenant } from '../../../api-kit/tenant-access.ts';
import type { WriteLoss } from '../../../model/record/health.ts';
import { lossDocument, lossDocumentSchema, lossesOf, withoutLosses } from '../../1-cluster/health/losses.ts';

const acknowledgeBodySchema = z.strictObject({
  id: z
    .int()
    .min(1)
    .optional()
    .describe("The `id` of an entry of the tenant's `losses`. By default, all of them."),
  reason: reasonSchema,
});

const acknowledgeAnswerSchema = z.strictObject({ acknowledged: z.array(lossDocumentSchema) });

export const acknowledgeLosses = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/losses/acknowledge',
  operationId: 'acknowledgeLosses',
  schemaNames: { request: 'AcknowledgeRequest', response: 'Acknowledgement' },
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Acknowledge that a recovery has lost writes',
  description:
    "Removes the entries from the tenant's `losses`, and their alarms. The timeline records the caller, and the " +
    'availability report keeps showing the loss. If there is nothing to acknowledge, the list in the response is empty.',
  body: plainBody(acknowledgeBodySchema, true),
  answers: { 200: { description: 'The losses that were acknowledged', schema: acknowledgeAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body: { id, reason } }, context) {
    const { deps, caller } = context;
    let losses: WriteLoss[] = [];
    const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
      losses = lossesOf(newest).filter((loss) => id === undefined || loss.id === id);
      return losses.length === 0 ? undefined : withoutLosses(newest, losses);
    });
    const acknowledged = losses.map(lossDocument);
    for (const { message } of acknowledged)
      await recordRequest(
        context,
        tenantId,
        `${message} Acknowledged by ${caller.arn}${reason ? `: ${reason}` : ''}`,
      );
    if (changed) await requestReconcile(deps, tenant, 'sweep');
    return { status: 200, body: { acknowledged } };
  },
});
