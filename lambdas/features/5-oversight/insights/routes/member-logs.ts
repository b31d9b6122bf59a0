import * as z from 'zod';
import {
  ControlPlaneError,
  InvalidRequestError,
  NotFoundError,
} from '../../../../../contracts/lib/errors.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { type LogLine, logLineOf } from '../../../../api-kit/log-line.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { cellOf } from '../../../../api-kit/tenant-access.ts';
import type { LogQuery } from '../../../../engine/ports/logs.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { logStreamOf, memberTasksOf } from '../../../3-maintenance/membership/member-tasks.ts';

/** Query parameters of every route that reads the members' logs. */
export const sinceParameter = z.iso
  .datetime({ offset: true, error: 'must be a time such as 2026-11-22T14:00:00Z' })
  .optional();
export const cursorParameter = z
  .string()
  .min(1)
  .max(8_192)
  .optional()
  .describe('From the previous page. Repeat the other parameters.');

export const shortPagesNote =
  'A page may be short or empty although more follow: continue until the response has no cursor.';

interface LogRequest extends Pick<LogQuery, 'filter' | 'newestFirst' | 'limit'> {
  readonly member?: string | undefined;
  readonly since?: string | undefined;
  readonly cursor?: string | undefined;
}

/** One page of the logs of a tenant's current and recent members. */
export async function readMemberLogs(
  deps: ApiDeps,
  tenant: TenantRecord,
  { member, since = tenant.createdAt, cursor: encoded, filter, newestFirst, limit }: LogRequest,
): Promise<{ readonly lines: LogLine[]; readonly cursor?: string }> {
  requireMember(tenant, member);
  const cursor = encoded === undefined ? undefined : decodeCursor(encoded);
  // All tenants of a cell share one log group. Only this tenant's record grants access to a stream: a cursor can
  // narrow the selection, but never extend it.
  const memberByStream = new Map(
    memberTasksOf(tenant)
      .filter(({ name }) => (member ?? name) === name && (cursor?.members.includes(name) ?? true))
      .map((task) => [logStreamOf(task), task.name]),
  );
  const { events, next } = await deps.memberLogs
    .read({
      logGroup: cellOf(deps, tenant).logGroup,
      streams: [...memberByStream.keys()],
      since: new Date(Math.max(Date.parse(tenant.createdAt), Date.parse(since))),
      filter,
      newestFirst,
      limit,
      token: cursor?.token,
    })
    .catch(explainThrottling);
  return {
    // The token comes from the caller and is opaque, so the stream of each event is checked again.
    lines: events.flatMap((event) => {
      const name = memberByStream.get(event.stream);
      return name === undefined ? [] : [logLineOf(event, name)];
    }),
    ...(next && {
      cursor: encodeCursor({
        token: next.token,
        members: next.streams.flatMap((stream) => memberByStream.get(stream) ?? []),
      }),
    }),
  };
}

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
