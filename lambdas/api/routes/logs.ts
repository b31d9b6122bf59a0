import * as z from 'zod';
import { ControlPlaneError, InvalidRequestError, NotFoundError } from '../../../contracts/lib/errors.ts';
import { formerTasksKept, logStreamOf, memberTasksOf } from '../../core/model/member-tasks.ts';
import type { TenantRecord } from '../../core/model/tenant.ts';
import { endpoint } from '../endpoint.ts';
import { logLineOf, logLineSchema } from '../log-line.ts';
import { ApiError } from '../problem.ts';
import { pageOf, tenantParams } from '../schemas.ts';
import { cellOf, requireTenant } from '../tenant-access.ts';

const limitText = 'must be a whole number from 1 to 1000';

const logsQuery = z.strictObject({
  member: z.string().min(1).max(64).optional().describe('Only the lines of this member.'),
  since: z.iso
    .datetime({ offset: true, error: 'must be a time such as 2026-11-22T14:00:00Z' })
    .optional()
    .describe('Only lines from this time on.'),
  order: z.enum(['newest', 'oldest']).default('newest').describe('Which lines come first.'),
  limit: z
    .string()
    .regex(/^[1-9]\d{0,3}$/, limitText)
    .transform(Number)
    .refine((limit) => limit <= 1_000, limitText)
    .default(100),
  cursor: z
    .string()
    .min(1)
    .max(8_192)
    .optional()
    .describe('From the previous page. Repeat the other parameters.'),
});

export const logPageSchema = pageOf(logLineSchema).extend({
  members: z
    .array(z.strictObject({ name: z.string(), current: z.boolean() }))
    .describe('The members whose logs can be requested.'),
});

export type LogsPage = z.infer<typeof logPageSchema>;

export const getLogs = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/logs',
  operationId: 'getLogs',
  summary: 'Log lines of etcd and the nanny',
  description:
    `Covers the current members and the last ${formerTasksKept} former members. A page may be short or empty although ` +
    'more lines follow: continue until the response has no cursor. Log lines can contain the names of keys.',
  params: tenantParams,
  query: logsQuery,
  answers: { 200: { description: 'One page', schema: logPageSchema } },
  refusals: [404, 429],
  async handle({ params: { tenantId }, query }, { deps }) {
    const tenant = await requireTenant(deps, tenantId);
    const tasks = memberTasksOf(tenant);
    requireMember(tenant, query.member);
    const cursor = query.cursor === undefined ? undefined : decodeCursor(query.cursor);
    // All tenants of a cell share one log group. Only this tenant's record grants access to a stream: a cursor can
    // narrow the selection, but never extend it.
    const memberByStream = new Map(
      tasks
        .filter(({ name }) => (query.member ?? name) === name && (cursor?.members.includes(name) ?? true))
        .map((task) => [logStreamOf(task), task.name]),
    );
    const { events, next } = await deps.memberLogs
      .read({
        logGroup: cellOf(deps, tenant).logGroup,
        streams: [...memberByStream.keys()],
        since: new Date(Math.max(Date.parse(tenant.createdAt), Date.parse(query.since ?? tenant.createdAt))),
        newestFirst: query.order === 'newest',
        limit: query.limit,
        token: cursor?.token,
      })
      .catch(explainThrottling);
    const body: LogsPage = {
      // The token comes from the caller and is opaque, so the stream of each event is checked again.
      items: events.flatMap((event) => {
        const member = memberByStream.get(event.stream);
        return member === undefined ? [] : [logLineOf(event, member)];
      }),
      members: tasks.map(({ name }) => ({ name, current: name in tenant.members })),
      ...(next && {
        cursor: encodeCursor({
          token: next.token,
          members: next.streams.flatMap((stream) => memberByStream.get(stream) ?? []),
        }),
      }),
    };
    return { status: 200, body };
  },
});

function requireMember(tenant: TenantRecord, member: string | undefined): void {
  const names = new Set([...memberTasksOf(tenant).map(({ name }) => name), ...Object.keys(tenant.members)]);
  if (member === undefined || names.has(member)) return;
  const available = names.size === 0 ? '' : ` Logs are available for: ${[...names].join(', ')}.`;
  throw new NotFoundError(
    `"${member}" is not a current or recent member of tenant "${tenant.tenantId}".${available}`,
  );
}

function explainThrottling(error: unknown): never {
  if (!(error instanceof ControlPlaneError) || error.code !== 'throttled') throw error;
  throw new ApiError(
    'throttled',
    'CloudWatch Logs is throttling read requests in this AWS account. Try again in a few seconds.',
    { 'retry-after': '3' },
  );
}

/** A cursor fixes the set of members, so that a member that starts between two pages does not change the query. */
const cursorSchema = z.strictObject({ token: z.string().min(1), members: z.array(z.string()) });
type Cursor = z.infer<typeof cursorSchema>;

const encodeCursor = (cursor: Cursor): string => Buffer.from(JSON.stringify(cursor)).toString('base64url');

function decodeCursor(text: string): Cursor {
  try {
    return cursorSchema.parse(JSON.parse(Buffer.from(text, 'base64url').toString()));
  } catch {
    throw new InvalidRequestError('The cursor is not from this list. Leave it out to get the first page.', [
      { field: 'cursor', message: 'is not valid for this list' },
    ]);
  }
}
