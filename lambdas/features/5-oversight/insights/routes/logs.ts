import * as z from 'zod';
import { metricsPhrase } from '../../../../../contracts/wire/member-metrics.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { logLineSchema } from '../../../../api-kit/log-line.ts';
import { pageOf } from '../../../../api-kit/schemas.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import { formerTasksKept, memberTasksOf } from '../../../3-maintenance/membership/member-tasks.ts';
import { withoutKeyNames } from './key-names.ts';
import { cursorParameter, readMemberLogs, shortPagesNote, sinceParameter } from './member-logs.ts';

const limitText = 'must be a whole number from 1 to 1000';

const logsQuery = z.strictObject({
  member: z.string().min(1).max(64).optional().describe('Only the lines of this member.'),
  since: sinceParameter.describe('Only lines from this time on.'),
  order: z.enum(['newest', 'oldest']).default('newest').describe('Which lines come first.'),
  limit: z
    .string()
    .regex(/^[1-9]\d{0,3}$/, limitText)
    .transform(Number)
    .refine((limit) => limit <= 1_000, limitText)
    .default(100),
  cursor: cursorParameter,
});

const logPageSchema = pageOf(logLineSchema).extend({
  members: z
    .array(z.strictObject({ name: z.string(), current: z.boolean() }))
    .describe('The members whose logs can be requested.'),
});

export type LogsPage = z.infer<typeof logPageSchema>;

export const getLogs = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/logs',
  operationId: 'getLogs',
  schemaNames: { response: 'LogPage' },
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'Log lines of etcd and the nanny',
  description:
    `Covers the current members and the last ${formerTasksKept} former members. ${shortPagesNote} ` +
    'The names of keys are hidden.',
  query: logsQuery,
  answers: { 200: { description: 'One page', schema: logPageSchema } },
  refusals: [404, 429],
  async handle({ params: { tenantId }, query }, { deps }) {
    const tenant = await requireTenant(deps, tenantId);
    const { lines, ...next } = await readMemberLogs(deps, tenant, {
      ...query,
      filter: { phrase: metricsPhrase, keeps: 'others' },
      newestFirst: query.order === 'newest',
    });
    const items = lines.map(withoutKeyNames);
    const members = memberTasksOf(tenant).map(({ name }) => ({ name, current: name in tenant.members }));
    return { status: 200, body: { items, members, ...next } satisfies LogsPage };
  },
});
