import * as z from 'zod';
import { dayMs } from '../../../../contracts/lib/time-units.ts';
import { filterFor } from '../../../api-kit/authorization.ts';
import type { ApiDeps } from '../../../api-kit/deps.ts';
import { type Context, endpoint } from '../../../api-kit/endpoint.ts';
import { SubjectError } from '../../../api-kit/problem.ts';
import { pageOf, pageQuery, tenantPageSchema } from '../../../api-kit/schemas.ts';
import { requireTenant } from '../../../api-kit/tenant-access.ts';
import { readTenantPage } from '../../../api-kit/tenant-page.ts';
import { historyDays, type TimelineEvent } from '../../../model/operation.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { DeletedTenant } from './deleted.ts';
import { isReadyEvent } from './periods.ts';
import { availabilityOf, availabilitySchema, type ReportRequest } from './report.ts';

const time = z.iso
  .datetime({ offset: true, error: 'must be a time such as 2026-12-01T00:00:00Z' })
  .optional();
const periodQuery = z.strictObject({ since: time, until: time });

const availabilityPageSchema = pageOf(availabilitySchema).extend({
  unreadable: tenantPageSchema.shape.unreadable,
});

const description =
  'The period is by default the 30 days before `until`, which is by default now. It begins at most 13 months ago. ' +
  'Changes are dated when the control plane saw them: normally within 15 seconds, and at worst after five minutes.';

export const getAvailability = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/availability',
  operationId: 'getAvailability',
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'Report the share of time that the tenant was ready, and its outages',
  description,
  query: periodQuery,
  answers: { 200: { description: 'The report', schema: availabilitySchema } },
  refusals: [404],
  async handle({ params, query }, { deps }) {
    const request = { ...periodOf(query, deps.clock.now()), most: 2_000 };
    return { status: 200, body: await report(deps, await requireTenant(deps, params.tenantId), request) };
  },
});

export const listAvailability = endpoint({
  method: 'get',
  path: '/v1/availability',
  operationId: 'listAvailability',
  schemaNames: { response: 'AvailabilityPage' },
  access: {
    role: 'viewer',
    scope: 'filtered',
    forTeam: { operationId: 'listTeamAvailability', summary: "Report the availability of a team's tenants" },
  },
  summary: 'Report the availability of every tenant, sorted by name',
  description: `${description} With a token, the list contains only the tenants that the token grants access to.`,
  query: pageQuery.extend({
    ...periodQuery.shape,
    tenants: z
      .enum(['existing', 'deleted'])
      .optional()
      .describe(
        '`deleted` lists the tenants that existed in the period and have been deleted, in no particular order.',
      ),
  }),
  answers: { 200: { description: 'One page, of at most 25 tenants', schema: availabilityPageSchema } },
  refusals: [],
  async handle({ query: { since, until, tenants, ...page } }, context) {
    const { deps } = context;
    const request = { ...periodOf({ since, until }, deps.clock.now()), most: 200 };
    // A year of one tenant has at least 365 items, and the function has 15 seconds.
    const limit = Math.min(page.limit, 25);
    if (tenants === 'deleted')
      return { status: 200, body: await deletedPage(context, { ...page, limit }, request) };
    return {
      status: 200,
      body: await readTenantPage(context, { ...page, limit }, (tenant) => report(deps, tenant, request)),
    };
  },
});

async function deletedPage(
  { deps, caller }: Context,
  query: { limit: number; cursor?: string },
  request: ReportRequest,
) {
  const page = await deps.store.listDeleted(query);
  const isShown = filterFor(caller) ?? (() => true);
  const reports = page.items
    .filter(({ tenantId }) => isShown(tenantId))
    .filter(
      ({ createdAt, deletedAt }) =>
        Date.parse(createdAt) < request.untilMs && Date.parse(deletedAt) > request.sinceMs,
    )
    .map((tenant) =>
      report(deps, tenant, { ...request, untilMs: Math.min(request.untilMs, Date.parse(tenant.deletedAt)) }),
    );
  return { ...page, items: await Promise.all(reports) };
}

function periodOf({ since, until }: z.infer<typeof periodQuery>, now: Date) {
  const oldestMs = now.getTime() - historyDays * dayMs;
  const untilMs = Math.min(until === undefined ? Infinity : Date.parse(until), now.getTime());
  const sinceMs = Math.max(since === undefined ? untilMs - 30 * dayMs : Date.parse(since), oldestMs);
  if (sinceMs < untilMs) return { sinceMs, untilMs };
  throw new SubjectError(
    'invalid-request',
    'period',
    untilMs <= oldestMs
      ? 'The period ends more than 13 months ago, and availability is not kept for longer.'
      : 'The period is empty: "since" must be in the past, and before "until".',
  );
}

/**
 * Reads the history backwards, as far as the last event before the period that found the tenant ready. The history is
 * stored by name, so it may include events of earlier and later tenants with the same name.
 */
async function report(
  { store, clock }: ApiDeps,
  tenant: TenantRecord | DeletedTenant,
  request: ReportRequest,
) {
  const history: TimelineEvent[] = [];
  const isSinceCreation = ({ at }: TimelineEvent) => at >= tenant.createdAt;
  const isOfSuccessor = ({ at }: TimelineEvent) => 'deletedAt' in tenant && at > tenant.deletedAt;
  const isReadyBeforePeriod = (event: TimelineEvent) =>
    isReadyEvent(event) && Date.parse(event.at) <= request.sinceMs;
  for (let cursor: string | undefined, limit = 50; ; limit = 1_000) {
    const page = await store.listHistory(tenant.tenantId, { limit, cursor });
    history.push(...page.items.filter((event) => isSinceCreation(event) && !isOfSuccessor(event)));
    cursor = page.cursor;
    if (
      cursor === undefined ||
      page.items.some((event) => isReadyBeforePeriod(event) || !isSinceCreation(event))
    )
      break;
  }
  return availabilityOf(tenant, history.reverse(), request, clock.now());
}
