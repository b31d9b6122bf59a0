import * as z from 'zod';
import { isoTimeSchema } from '../../../../../contracts/spec/names.ts';
import { memberMetricsSchema, metricsMessage } from '../../../../../contracts/wire/member-metrics.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { pageOf } from '../../../../api-kit/schemas.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import { cursorParameter, readMemberLogs, shortPagesNote, sinceParameter } from './member-logs.ts';

/** CloudWatch Logs ends a page at 10,000 events or 1 MB (API reference, FilterLogEvents). */
const limit = 10_000;

const metricsQuery = z.strictObject({
  since: sinceParameter.describe('Only periods that end at this time or later.'),
  step: z
    .enum(['10', '300'])
    .default('10')
    .describe(
      'Seconds per period. A period of 300 s has the highest of its 10-second values, and the sum of their leader changes.',
    ),
  cursor: cursorParameter,
});

const sampleSchema = z.strictObject({
  at: isoTimeSchema.describe('The end of the period.'),
  member: z.string(),
  ...memberMetricsSchema.shape,
});

const memberMetricsPageSchema = pageOf(sampleSchema);
export type MemberMetricsPage = z.infer<typeof memberMetricsPageSchema>;
export type MemberSample = z.infer<typeof sampleSchema>;

export const getMemberMetrics = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/metrics',
  operationId: 'getMemberMetrics',
  schemaNames: { response: 'MemberMetricsPage' },
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'Request rates, latencies, watchers, leases and leader changes of each member',
  description: `Oldest first, for the members whose logs are available. ${shortPagesNote}`,
  query: metricsQuery,
  answers: { 200: { description: 'One page', schema: memberMetricsPageSchema } },
  refusals: [404, 429],
  async handle({ params: { tenantId }, query }, { deps }) {
    const step = query.step === '10' ? 10 : 300;
    const phrase = metricsMessage(step);
    const { lines, ...next } = await readMemberLogs(deps, await requireTenant(deps, tenantId), {
      ...query,
      filter: { phrase, keeps: 'matching' },
      newestFirst: false,
      limit,
    });
    const items = lines.flatMap(({ at, member, source, message, fields }) => {
      const { data } = memberMetricsSchema.safeParse(fields);
      if (source !== 'nanny' || message !== phrase || data === undefined) return [];
      // A nanny writes its line just after the period has ended.
      const end = Date.parse(at) - (Date.parse(at) % (step * 1_000));
      return [{ at: new Date(end).toISOString(), member, ...data }];
    });
    return { status: 200, body: { items, ...next } satisfies MemberMetricsPage };
  },
});
