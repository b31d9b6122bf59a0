import { CloudWatchLogsClient, paginateFilterLogEvents } from '@aws-sdk/client-cloudwatch-logs';
import type { LogLine } from '../../../client/api/documents.ts';
import { messageOf } from '../../../contracts/lib/errors.ts';
import { clientOf } from '../../system/aws-access.ts';
import { CliError } from '../../system/errors.ts';
import { ask } from '../aws/ask.ts';
import type { StackView } from '../aws/stacks.ts';
import type { Run } from './run.ts';

export interface LogExcerpt {
  readonly title: string;
  /** Oldest first. */
  readonly lines: readonly string[];
}

const shownLines = 100;

/** An unreadable log is reported as such. An empty one is left out. */
async function excerpt(title: string, read: () => Promise<readonly string[]>): Promise<LogExcerpt[]> {
  const lines = await read().catch((error) =>
    error instanceof CliError && error.code === 'not-found' ? [] : [`Could not be read: ${messageOf(error)}`],
  );
  return lines.length === 0 ? [] : [{ title, lines }];
}

const readLines = 1_000;

/** The members' last lines, newest first. A page can be short or empty although more follow (API reference, FilterLogEvents). */
export async function newestLines(
  api: Run['api'],
  tenantId: string,
  filter: { since?: string; member?: string },
): Promise<LogLine[]> {
  const lines: LogLine[] = [];
  let cursor: string | undefined;
  do {
    const query = { ...filter, order: 'newest', limit: String(readLines), cursor } as const;
    const page = await api.call('getLogs', { tenantId, query });
    lines.push(...page.items);
    cursor = page.cursor;
  } while (cursor !== undefined && lines.length < readLines);
  return lines;
}

/** For each tenant of the run, the last lines of its members, and the last warnings and errors before those. */
export async function memberLogs({ api, tenants }: Run, since: string): Promise<LogExcerpt[]> {
  const read = async (tenantId: string) => {
    const lines = await newestLines(api, tenantId, { since });
    return lines
      .filter(({ level }, index) => index < shownLines || level !== 'info')
      .slice(0, 2 * shownLines)
      .toReversed()
      .map(({ at, member, source, level, message, fields }) =>
        [at, member, source, level, message, JSON.stringify(fields)].join(' '),
      );
  };
  const found: LogExcerpt[] = [];
  for (const tenantId of Object.values(tenants))
    found.push(...(await excerpt(`Members of ${tenantId}`, () => read(tenantId))));
  return found;
}

/** Any of these words (CloudWatch Logs User Guide, "Filter pattern syntax"). The last is in Lambda's own report. */
const filterPattern = '?WARN ?ERROR ?timeout';

/** The functions' last warnings and errors, except those about other tenants. */
export async function functionLogs(
  run: Run,
  stacks: readonly StackView[],
  since: string,
): Promise<LogExcerpt[]> {
  const client = new CloudWatchLogsClient(clientOf(run.aws));
  const isRelevant = (line: string): boolean =>
    !line.includes('"tenantId"') || Object.values(run.tenants).some((tenantId) => line.includes(tenantId));
  const read = async (logGroupName: string) => {
    const input = { logGroupName, filterPattern, startTime: Date.parse(since) };
    let lines: string[] = [];
    for await (const { events = [] } of paginateFilterLogEvents({ client, stopOnSameToken: true }, input)) {
      lines = [...lines, ...events.map(({ message = '' }) => message).filter(isRelevant)].slice(-shownLines);
      // Some Regions allow five requests a second ("CloudWatch Logs quotas").
      await run.world.sleep(250);
    }
    return lines;
  };
  const groups = stacks
    .filter(({ name }) => /-(control-plane|functions)$/.test(name))
    .flatMap(({ outputs }) => Object.entries(outputs))
    .filter(([output]) => output.endsWith('LogGroup') && output !== 'AccessLogGroup');
  const found: LogExcerpt[] = [];
  for (const group of new Set(groups.flatMap(([, name]) => name ?? [])))
    found.push(...(await excerpt(group, () => ask('logs:FilterLogEvents', () => read(group)))));
  return found;
}
