import * as z from 'zod';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { newOperation, record, requestReconcile } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { tenantAnswerSchema } from '../../../../api-kit/schemas.ts';
import { changeTenant, documentOf } from '../../../../api-kit/tenant-access.ts';
import { dueNow } from '../../../../model/record/engine.ts';
import { handoverOf, type Question } from '../../../../model/record/handover.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { isOfferId, type Offer, offerOf, questionOf, withApproval } from '../approval.ts';

const approveBodySchema = z.strictObject({
  /** `question.id` or `offer.id` of the tenant. Without it, the approval counts only if no other question was asked before this one. */
  question: z.string().trim().toLowerCase().min(1).max(32).optional(),
});

export const approveRecovery = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/recovery/approve',
  operationId: 'approveRecovery',
  schemaNames: { request: 'ApproveRequest' },
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Approve a pending recovery',
  description:
    'Valid only while the tenant has a `question`, which states the risk and the revision after which writes may be ' +
    'lost. A restore, a hibernation or a wake may ask too. An approval covers that question only: send its id. ' +
    '409 `question-changed` means that another question is open now. While disks are being examined, the ' +
    'tenant has an `offer` instead: send its id to continue without them.',
  body: plainBody(approveBodySchema, true),
  answers: {
    200: { description: 'Already approved', schema: tenantAnswerSchema },
    202: { description: 'Approved; the recovery continues', schema: tenantAnswerSchema },
  },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body }, context) {
    const { deps, caller } = context;
    let question: Offer | undefined;
    const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
      question = toApprove(newest, body.question);
      return question && dueNow(withApproval(newest), deps.clock.now());
    });
    const { operationId } = handoverOf(tenant)!;
    if (changed) {
      const message = `Recovery approved by ${caller.arn} (question ${question!.id}): ${question!.text}`;
      await record(context, { tenantId, operationId }, 'decided', message);
      await requestReconcile(deps, tenant);
    }
    const operation = await operationToShow(context, tenant, operationId);
    return { status: changed ? 202 : 200, body: { tenant: await documentOf(deps, tenant), operation } };
  },
});

/**
 * Finds the question or offer that the request approves. An operator must not accept terms that they have not seen, so
 * a request without an id is valid only for the first question of a recovery.
 * @param given the id in the request
 * @returns undefined if the approval has been given already
 * @throws ApiError
 */
function toApprove(tenant: TenantRecord, given: string | undefined): Offer | undefined {
  const [question, offer] = [questionOf(tenant), offerOf(tenant)];
  if (question !== undefined) {
    if (given === undefined ? question.isFirst : given === question.id) return question;
    throw otherQuestion(tenant.tenantId, question, given);
  }
  if (offer !== undefined && offer.id === given) return offer;
  const { accepted } = handoverOf(tenant) ?? {};
  // An approval removes the question or offer, so a repeated request is recognized by the accepted risks. An approved
  // offer leaves risks with the key `disk <member>`.
  const isRepeated = isOfferId(given)
    ? offer === undefined && accepted?.risks.some((risk) => risk.startsWith('disk '))
    : accepted !== undefined;
  if (isRepeated) return undefined;
  throw offer ? onlyOffered(tenant.tenantId, offer) : nothingToApprove(tenant);
}

const onlyOffered = (tenantId: string, { id, text }: Offer): ApiError =>
  new ApiError(
    'nothing-to-approve',
    `Nothing was approved. Tenant "${tenantId}" waits for its disks, and needs no approval. ${text} To continue without them: nanny approve ${tenantId} --question ${id}`,
  );

const otherQuestion = (tenantId: string, { id, text }: Question, given: string | undefined): ApiError =>
  new ApiError(
    'question-changed',
    `Nothing was approved, because ${given === undefined ? 'the question has changed during this recovery' : 'that is not the open question'}. The question is now: ${text} To approve it: nanny approve ${tenantId} --question ${id}`,
  );

async function operationToShow(
  context: Context,
  { tenantId, remediation }: TenantRecord,
  operationId: string,
) {
  const stored = await context.deps.store.getOperation(tenantId, operationId);
  return stored ?? { ...newOperation(context, tenantId, 'recover', remediation?.reason ?? ''), operationId };
}

function nothingToApprove({ tenantId, status, spec }: TenantRecord): ApiError {
  const policy =
    spec.recovery === 'auto'
      ? 'With recovery "auto" recoveries begin without approval, unless lost members may still serve, newer data cannot be reached, or no member is left while many tenants fail at once.'
      : 'A recovery will wait for your approval when quorum is lost permanently.';
  return new ApiError(
    'nothing-to-approve',
    `No recovery of tenant "${tenantId}" waits for approval (phase ${status.phase}). ${policy}`,
  );
}
