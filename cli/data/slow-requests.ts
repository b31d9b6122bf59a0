import type { SlowRequest, SlowRequestPage } from '../../client/api/documents.ts';
import type { SlowGroup, SlowRequests } from '../../client/text/data/slow-requests-document.ts';
import { shortTime } from '../../client/text/spans.ts';
import type { Api } from '../deployment/api.ts';
import { clockTime, describeBytes, table } from '../output/format.ts';
import { bytesOf, textOf } from './text.ts';

export interface SlowOptions {
  readonly since: Date;
  /** Only requests that may touch a key with this prefix. */
  readonly prefix?: string | undefined;
  /** The number of groups. @default 10 */
  readonly limit?: number | undefined;
}

/** Each page takes one of the few reads of CloudWatch Logs that the whole account has per second. */
const maxPages = 4;

/** The requests that etcd logged as slow, grouped by kind, range and client. @throws CliError */
export async function fetchSlowRequests(
  api: Pick<Api, 'call'>,
  tenantId: string,
  { since, prefix = '', limit = 10 }: SlowOptions,
): Promise<SlowRequests> {
  const start = bytesOf(prefix).toString('latin1');
  const pages: SlowRequestPage[] = [];
  do {
    const cursor = pages.at(-1)?.cursor;
    const query = { since: since.toISOString(), ...(cursor !== undefined && { cursor }) };
    pages.push(await api.call('listSlowRequests', { tenantId, query }));
  } while (pages.at(-1)?.cursor !== undefined && pages.length < maxPages);
  const all = pages.flatMap(({ items }) => items.map(withRange));
  const selected = all.filter((request) => !isProbe(request) && (start === '' || overlaps(request, start)));
  const byGroup = Map.groupBy(selected, ({ kind, client, scope }) => JSON.stringify([kind, client, scope]));
  const groups = [...byGroup.values()].map(groupOf).sort((a, b) => b.totalMs - a.totalMs);
  const isComplete = pages.at(-1)?.cursor === undefined;
  return {
    since: (isComplete ? undefined : all.at(-1)?.at) ?? since.toISOString(),
    isComplete,
    groups: groups.slice(0, limit),
    more: Math.max(0, groups.length - limit),
  };
}

/** Keys are Latin-1 text here, which compares as their bytes do. */
interface Ranged extends SlowRequest {
  /** The same for all requests of a group. */
  readonly scope: string | null;
}

/** A range that ends here has all keys from its first one on (`RangeRequest` in etcd's api/etcdserverpb/rpc.proto). */
const noEnd = '\0';
const decoded = (base64: string | null) =>
  base64 === null ? null : Buffer.from(base64, 'base64').toString('latin1');
const shown = (key: string): string => textOf(Buffer.from(key, 'latin1'));

function withRange(request: SlowRequest): Ranged {
  const [key, rangeEnd] = [decoded(request.key), decoded(request.rangeEnd)];
  return { ...request, key, rangeEnd, scope: key === null ? null : scopeOf(key, rangeEnd) };
}

function scopeOf(key: string, end: string | null): string {
  // A stalled disk slows the writes of thousands of keys, so single keys are grouped by their parent.
  if (end === null) return `one key in ${shown(key.slice(0, key.lastIndexOf('/') + 1))}*`;
  if (end === noEnd) return key === noEnd ? 'all keys' : `from ${shown(key)}`;
  // The later pages of a list begin at other keys, but have the same end.
  const prefix = end.slice(0, -1) + String.fromCharCode(end.charCodeAt(end.length - 1) - 1);
  return key.startsWith(prefix) ? `${shown(prefix)}*` : `from ${shown(key)} to ${shown(end)}`;
}

/** Each nanny reads this key twice a second (node-image/src/backup/time-log.ts), and is slow whenever etcd is. */
const isProbe = ({ key, rangeEnd }: Ranged): boolean => key === '\0' && rangeEnd === null;

function overlaps({ key, rangeEnd }: Ranged, prefix: string): boolean {
  if (key === null) return false;
  return (
    key.startsWith(prefix) || (key < prefix && rangeEnd !== null && (rangeEnd === noEnd || rangeEnd > prefix))
  );
}

/** @param requests newest first */
function groupOf(requests: readonly Ranged[]): SlowGroup {
  const { kind, client, scope, key, rangeEnd, at } = requests[0]!;
  const isOneKey = key !== null && rangeEnd === null && requests.every((other) => other.key === key);
  return {
    kind,
    range: isOneKey ? shown(key) : scope,
    client,
    count: requests.length,
    totalMs: requests.reduce((sum, { durationMs }) => sum + durationMs, 0),
    slowestMs: Math.max(...requests.map(({ durationMs }) => durationMs)),
    largestResponseBytes: Math.max(...requests.map(({ responseBytes }) => responseBytes)),
    lastAt: at,
  };
}

export function slowRequestLines({ since, isComplete, groups, more }: SlowRequests, now: Date): string[] {
  const period = `since ${clockTime(since, now)}`;
  const partial = isComplete ? [] : ['Only the newest part of the logs was searched.'];
  if (groups.length === 0) return [`No slow requests (over 300 ms) ${period}.`, ...partial];
  const rows = groups.map((group) => [
    String(group.count),
    shortTime(group.totalMs),
    shortTime(group.slowestMs),
    describeBytes(group.largestResponseBytes),
    group.client,
    group.kind,
    group.range ?? '-',
  ]);
  return [
    `Slow requests (over 300 ms) ${period}:`,
    ...table(['COUNT', 'TOTAL', 'SLOWEST', 'RESPONSE', 'CLIENT', 'KIND', 'RANGE'], rows),
    ...(more > 0 ? [`… and ${more} more (--limit)`] : []),
    ...partial,
  ];
}
