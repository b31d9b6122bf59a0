import type { Reply } from '../../client/api/client.ts';
import { stateOf } from '../../client/text/operations.ts';
import type { Plan } from './actions.ts';
import { clock } from './time.ts';
import type { Operation, TenantDocument } from './types.ts';

/** What has come of an accepted request. */
export const resultText = (title: string, plan: Plan, reply: Reply): string =>
  `${title}: ${plan.result?.(reply.body) ?? usualResult(plan, reply)}.`;

function usualResult({ call }: Plan, { status, body }: Reply): string {
  const { tenant, operation } = body as { tenant?: TenantDocument | null; operation?: Operation | null };
  const startsAt = tenant?.aside.find((each) => each.operationId === operation?.operationId)?.startsAt;
  if (startsAt) return `scheduled for the maintenance window at ${clock(startsAt, Date.now())}`;
  if (operation && stateOf(operation) === 'cancelled') return 'done';
  if (tenant && status === 200) return 'nothing to change';
  if (operation && operation.endedAt === undefined) return 'started';
  return call.method === 'PATCH' && 'spec' in (call.body as object) ? 'saved' : 'done';
}
