import * as z from 'zod';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { pageOf } from '../../../../api-kit/schemas.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import { cursorParameter, readMemberLogs, shortPagesNote, sinceParameter } from './member-logs.ts';
import { slowRequestMessage, slowRequestOf, slowRequestSchema } from './slow-request.ts';

const slowRequestPageSchema = pageOf(slowRequestSchema);
export type SlowRequestPage = z.infer<typeof slowRequestPageSchema>;

// The response has key names, so the route is below `credentials/data` like the other one that reads tenant data.
export const listSlowRequests = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/credentials/data/slow-requests',
  operationId: 'listSlowRequests',
  schemaNames: { response: 'SlowRequestPage' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Requests that took etcd more than 300 ms, with their keys and clients',
  description: `Newest first, from the logs of current and recent members. ${shortPagesNote}`,
  query: z.strictObject({
    since: sinceParameter.describe('Only requests that ended at this time or later.'),
    cursor: cursorParameter,
  }),
  answers: { 200: { description: 'One page', schema: slowRequestPageSchema } },
  refusals: [404, 429],
  async handle({ params: { tenantId }, query }, { deps }) {
    const { lines, ...next } = await readMemberLogs(deps, await requireTenant(deps, tenantId), {
      ...query,
      filter: { phrase: slowRequestMessage, keeps: 'matching' },
      newestFirst: true,
      limit: 1_000,
    });
    const items = lines.flatMap((line) => slowRequestOf(line) ?? []);
    // `isSecret` keeps the key names out of the table, where responses to POST are otherwise stored.
    return { status: 200, isSecret: true, body: { items, ...next } satisfies SlowRequestPage };
  },
});
