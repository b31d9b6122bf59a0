import * as z from 'zod';
import { plural } from '../../../../../contracts/api/amounts.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { recordRequest } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';

/** It has no text field, so that key names cannot reach the table. */
const undoBodySchema = z.strictObject({
  state: z.enum(['started', 'finished', 'stopped']),
  /** The revision to which the keys are put back. */
  to: z.int().min(1),
  /** The revision before the undo. An undo to it reverses this one. */
  asOf: z.int().min(1),
  /** The number of keys in the preview. */
  keys: z.int().min(0),
  /** The number of keys that have been put back so far. */
  done: z.int().min(0),
});
export type UndoReport = z.infer<typeof undoBodySchema>;

const undoAnswerSchema = z.strictObject({ message: z.string() });

export const recordUndo = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/undo',
  operationId: 'recordUndo',
  schemaNames: { request: 'UndoRequest', response: 'UndoEvent' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Record the start or the end of an undo on the timeline',
  description:
    '`nanny undo` calls this route before its first write and after its last. The API changes no key: the caller ' +
    'writes to etcd with a client certificate.',
  body: plainBody(undoBodySchema),
  answers: { 200: { description: 'Recorded', schema: undoAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body: { state, to, asOf, keys, done } }, context) {
    await requireTenant(context.deps, tenantId);
    const undo = `Undo of ${plural(keys, 'key')} from revision ${asOf} back to revision ${to}`;
    const { arn } = context.caller;
    const message =
      state === 'started' ? `${undo} started by ${arn}` : `${undo} by ${arn} ${state}: ${done} put back`;
    await recordRequest(context, tenantId, message);
    return { status: 200, body: { message } };
  },
});
