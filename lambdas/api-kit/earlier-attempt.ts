/**
 * A response is stored for its Idempotency-Key only when the request has ended. A retry may arrive before that, or
 * after the function has failed midway, and would then be refused because of the work that its own first attempt has
 * started. So an attempt notes the id of its work before it starts that work, and a retry looks up the work that it finds.
 */

import type { OperationKind } from '../../contracts/api/operation-kinds.ts';
import type { Operation } from '../model/operation.ts';
import { isOf } from '../model/tenant-identity.ts';
import type { Context } from './endpoint.ts';
import type { Answer } from './idempotency.ts';
import { announce } from './start-operation.ts';
import { documentOf } from './tenant-access.ts';

/** Notes are stored like responses. No Idempotency-Key has a tab, so no caller can reach a note with one. */
const keyOf = (id: string): string => `started\t${id}`;

/** Call this before the write that starts the work with this id. */
export async function noteStart(
  { deps, requestKey }: Pick<Context, 'deps' | 'requestKey'>,
  tenantId: string,
  id: string,
  details: object = {},
): Promise<void> {
  if (requestKey === undefined) return;
  const note = { requestHash: requestKey, status: 202, body: JSON.stringify(details) };
  await deps.store.putIdempotent(tenantId, keyOf(id), note);
}

/** The details of the note, if an attempt of this request has started the work with this id. */
export async function ownStart(
  { deps, requestKey }: Pick<Context, 'deps' | 'requestKey'>,
  tenantId: string,
  id: string,
): Promise<object | undefined> {
  const note = await deps.store.getIdempotent(tenantId, keyOf(id));
  return note !== undefined && note.requestHash === requestKey ? JSON.parse(note.body) : undefined;
}

/** @param details the fields of the response besides `tenant` and `operation` */
export const noteOperation = (context: Context, operation: Operation, details: object = {}): Promise<void> =>
  noteStart(context, operation.tenantId, operation.operationId, { ...details, operation });

const notedKinds: readonly OperationKind[] = ['create', 'restore', 'hibernate', 'wake'];

/** The response to a request whose operation an earlier attempt has started. That operation may have ended since. */
export async function resumeOperation(context: Context, tenantId: string): Promise<Answer | undefined> {
  const { deps } = context;
  const tenant = await deps.store.get(tenantId);
  if (tenant === undefined) return undefined;
  const { items } = await deps.store.listOperations(tenantId, { limit: 10 });
  const known = items.filter((item) => isOf(tenant.id, item));
  const last = [tenant.operation, ...known].find((each) => each && notedKinds.includes(each.kind));
  const noted = last && (await ownStart(context, tenantId, last.operationId));
  if (noted === undefined) return undefined;
  const { operation } = noted as { operation: Operation };
  if ((await deps.store.getOperation(tenantId, operation.operationId)) === undefined)
    await announce(context, tenant, operation);
  return { status: 202, body: { ...noted, tenant: await documentOf(deps, tenant) } };
}
