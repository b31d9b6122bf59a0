import {
  CloudWatchLogsClient,
  DescribeLogStreamsCommand,
  FilterLogEventsCommand,
} from '@aws-sdk/client-cloudwatch-logs';
import { ControlPlaneError, InvalidRequestError, TransientError } from '../../contracts/lib/errors.ts';
import type { LogPage, LogQuery, MemberLogs } from '../engine/ports/logs.ts';
import { callAws, clientDefaults, errorName } from './aws-errors.ts';

const maxCachedStreams = 10_000;

/**
 * Reads members' logs from CloudWatch Logs.
 *
 * | method | AWS actions | resource |
 * |---|---|---|
 * | read | logs:DescribeLogStreams, logs:FilterLogEvents | the cell's member log group |
 *
 * FilterLogEvents rejects the whole request if one of its streams does not exist (percona/rds_exporter#123), and a task
 * has no stream until its container starts. Each stream is therefore looked up once before it is read.
 */
export class CloudWatchMemberLogs implements MemberLogs {
  readonly #client: CloudWatchLogsClient;
  /** Streams that are known to exist, as `group:stream`. */
  readonly #existing = new Set<string>();

  constructor(options: { client?: CloudWatchLogsClient } = {}) {
    this.#client = options.client ?? new CloudWatchLogsClient(clientDefaults);
  }

  async read(query: LogQuery): Promise<LogPage> {
    const { logGroup, streams: wanted, since, filter, newestFirst, limit, token } = query;
    const exists = await Promise.all(wanted.map((stream) => this.#exists(logGroup, stream)));
    const streams = wanted.filter((_, index) => exists[index]);
    // A request without stream names would return the logs of every tenant in the cell.
    if (streams.length === 0) return { events: [] };
    const command = new FilterLogEventsCommand({
      logGroupName: logGroup,
      logStreamNames: streams,
      startTime: since.getTime(),
      // Quotes match an exact phrase, and a minus excludes it (CloudWatch Logs User Guide, "Filter pattern syntax").
      ...(filter && { filterPattern: `${filter.keeps === 'others' ? '-' : ''}"${filter.phrase}"` }),
      ...(newestFirst && { startFromHead: false }),
      limit,
      nextToken: token,
    });
    const { events = [], nextToken } = await call('logs:FilterLogEvents', () =>
      this.#client.send(command).catch((error: unknown) => {
        throw this.#explain(error, token);
      }),
    );
    return {
      events: events.map(({ eventId = '', timestamp = 0, logStreamName = '', message = '' }) => ({
        id: eventId,
        at: new Date(timestamp),
        stream: logStreamName,
        text: message,
      })),
      ...(nextToken !== undefined && { next: { token: nextToken, streams } }),
    };
  }

  #explain(error: unknown, token: string | undefined): unknown {
    if (errorName(error) === 'ResourceNotFoundException') {
      this.#existing.clear();
      return new TransientError('A log stream has been deleted. Try again.', { cause: error });
    }
    // Tokens expire after 24 hours (API reference, FilterLogEvents, nextToken). For the error, see boto/boto3#1467.
    if (errorName(error) === 'InvalidParameterException' && token !== undefined) {
      return new InvalidRequestError('The cursor is invalid or has expired. Start again without it.', [
        { field: 'cursor', message: 'is invalid or has expired' },
      ]);
    }
    return error;
  }

  async #exists(logGroup: string, stream: string): Promise<boolean> {
    const key = `${logGroup}:${stream}`;
    if (this.#existing.has(key)) return true;
    // Streams are sorted by name, so an exact match comes first (API reference, DescribeLogStreams, orderBy).
    const command = new DescribeLogStreamsCommand({
      logGroupName: logGroup,
      logStreamNamePrefix: stream,
      limit: 1,
    });
    const { logStreams } = await call('logs:DescribeLogStreams', () => this.#client.send(command));
    if (logStreams?.[0]?.logStreamName !== stream) return false;
    if (this.#existing.size >= maxCachedStreams) this.#existing.clear();
    this.#existing.add(key);
    return true;
  }
}

/**
 * The rate limits of both calls are low and are shared by the whole account (AWS re:Post, "How do I determine throttling
 * in my CloudWatch logs?"), so throttling is reported separately from other transient errors. FilterLogEvents allows 5 to 25
 * requests per second, depending on the Region ("CloudWatch Logs quotas").
 */
const call = <T>(action: string, send: () => Promise<T>): Promise<T> =>
  callAws(action, () =>
    send().catch((error: unknown) => {
      if (errorName(error) !== 'ThrottlingException') throw error;
      throw new ControlPlaneError('throttled', `${action} is throttled.`, { retryable: true, cause: error });
    }),
  );
