import type { LogLine } from '../../../client/api/documents.ts';
import { formatLogFields } from '../../../client/text/log-fields.ts';
import { oneLine } from '../../../contracts/api/plain-text.ts';
import { parseSince } from '../../options/since.ts';
import { wholeNumber } from '../../options/values.ts';
import { clockTime } from '../../output/format.ts';
import { examples } from '../../output/help-text.ts';
import { CliError } from '../../system/errors.ts';
import type { CommandContext, CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

interface LogsOptions extends CommonOptions {
  readonly follow?: boolean;
  readonly since?: string;
  readonly tail?: number;
}

interface Query {
  readonly order: 'newest' | 'oldest';
  /** Milliseconds since 1970. */
  readonly since: number | undefined;
  readonly limit?: number;
}

type ReadPages = (query: Query) => AsyncGenerator<LogLine[]>;

const defaultTail = 100;
const pageSize = 1_000;
const pollMs = 2_000;
/** Members deliver their lines independently and in batches, so each poll reads this far back again. */
const overlapMs = 30_000;

export function defineLogs(define: Define): void {
  define<LogsOptions>(
    'logs <tenant> [member]',
    (command) =>
      command
        .description('show the logs of etcd and the nanny')
        .option('-f, --follow', 'keep printing new lines until Ctrl-C')
        .option('--since <time>', 'start at a time or age, such as 14:00 or 10m')
        .option(
          '--tail <lines>',
          `show only the newest lines (default: ${defaultTail}, or all lines with --since)`,
          wholeNumber,
        )
        .addHelpText(
          'after',
          examples('logs acme', 'logs acme mk3x9q2ab --since 1h', 'logs acme --follow', 'logs acme --json'),
        ),
    // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
    async (context, options, tenantId, member) => {
      const since = options.since === undefined ? undefined : await parseSince(context, options.since);
      const read = await pageReader(context, tenantId, member?.trim().toLowerCase());
      const tail = options.tail ?? (since === undefined ? defaultTail : undefined);
      const lines = tail === undefined ? await readAll(read, since) : await readTail(read, since, tail);
      print(context, lines);
      if (options.follow) {
        // Lines that --tail has cut off must not appear later.
        const isCut = lines.length === tail;
        const cutAt = lines[0] ? Date.parse(lines[0].at) + 1 : context.world.now().getTime();
        await follow(context, read, lines, isCut ? cutAt : since);
      } else if (lines.length === 0) {
        const period = options.since === undefined ? '' : ' in that period';
        context.progress(`There are no log lines for "${member ?? tenantId}"${period}.`);
      }
    },
  );
}

async function pageReader(
  context: CommandContext,
  tenantId: string,
  member: string | undefined,
): Promise<ReadPages> {
  const api = await context.api();
  return async function* ({ order, since, limit = pageSize }) {
    const query = {
      member,
      order,
      since: since === undefined ? undefined : new Date(since).toISOString(),
      limit: String(Math.min(limit, pageSize)),
    };
    let cursor: string | undefined;
    do {
      const page = await api.call('getLogs', { tenantId, query: { ...query, cursor } });
      yield page.items;
      cursor = page.cursor;
    } while (cursor !== undefined);
  };
}

async function readAll(read: ReadPages, since: number | undefined): Promise<LogLine[]> {
  const lines: LogLine[] = [];
  for await (const page of read({ order: 'oldest', since })) lines.push(...page);
  return lines;
}

/** The newest `count` lines, oldest first. */
async function readTail(read: ReadPages, since: number | undefined, count: number): Promise<LogLine[]> {
  const lines: LogLine[] = [];
  for await (const page of read({ order: 'newest', since, limit: Math.max(1, count) })) {
    lines.push(...page);
    if (lines.length >= count) break;
  }
  return lines.slice(0, count).reverse();
}

/** Polls until the user ends the program, and keeps trying after transient errors. */
async function follow(
  context: CommandContext,
  read: ReadPages,
  printed: readonly LogLine[],
  start: number | undefined,
): Promise<never> {
  let recent = printed;
  let since = start;
  let isFailing = false;
  for (;;) {
    const newest = recent.reduce((max, { at }) => Math.max(max, Date.parse(at)), 0);
    since = Math.max(since ?? 0, newest - overlapMs);
    await context.world.sleep(pollMs);
    try {
      const known = new Set(recent.map(({ id }) => id));
      recent = await readAll(read, since);
      const fresh = recent.filter(({ id }) => !known.has(id));
      if (fresh.length > 0) print(context, fresh);
      isFailing = false;
    } catch (error) {
      const isTransient =
        error instanceof CliError && ['unreachable', 'unavailable', 'throttled'].includes(error.code);
      if (!isTransient) throw error;
      if (!isFailing) context.progress(`${error.message} Retrying.`);
      isFailing = true;
    }
  }
}

function print(context: CommandContext, lines: readonly LogLine[]): void {
  if (context.json) {
    context.print({ items: lines }, () => []);
    return;
  }
  const now = context.world.now();
  for (const { at, member, source, level, message, fields } of lines) {
    const columns = [clockTime(at, now), member, source.padEnd(5), level.padEnd(5), message];
    // Printed as a document, so that the text is not wrapped or rewritten. `oneLine` escapes control characters.
    context.world.output.out(oneLine([...columns, formatLogFields(fields)].join('  ').trimEnd()), 'document');
  }
}
