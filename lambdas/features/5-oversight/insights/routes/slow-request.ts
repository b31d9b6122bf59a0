import * as z from 'zod';
import { isoTimeSchema } from '../../../../../contracts/spec/names.ts';
import type { LogLine } from '../../../../api-kit/log-line.ts';

/**
 * etcd logs each unary request that takes more than 300 ms with this message (`logExpensiveRequestStats` in
 * etcdserver/api/v3rpc/interceptor.go). The fields are the same in 3.5, 3.6 and 3.7, and contain no values.
 */
export const slowRequestMessage = 'request stats';

const fieldsSchema = z.object({
  'time spent': z.string(),
  remote: z.string(),
  'response type': z.string(),
  'response size': z.number(),
  'request content': z.string(),
});

export const slowRequestSchema = z.strictObject({
  at: isoTimeSchema,
  member: z.string(),
  kind: z.string().describe('The gRPC method, such as `Range`, `Txn` or `LeaseGrant`.'),
  key: z.base64().nullable().describe('The first key of the request, in base64; null if it names none.'),
  rangeEnd: z.base64().nullable().describe('In base64; null for a single key.'),
  client: z.string().describe("The client's address, without its port."),
  durationMs: z.number(),
  responseBytes: z.number(),
});

export type SlowRequest = z.infer<typeof slowRequestSchema>;

/** Parses etcd's log line about a slow request. Returns undefined for any other line. */
export function slowRequestOf({ at, member, source, message, fields }: LogLine): SlowRequest | undefined {
  const { data } = fieldsSchema.safeParse(fields);
  if (source !== 'etcd' || message !== slowRequestMessage || data === undefined) return undefined;
  const { key, rangeEnd } = rangeIn(data['request content']);
  return {
    at,
    member,
    kind: data['response type'].replace(/^.*\//, ''),
    key,
    rangeEnd,
    client: data.remote.replace(/:\d+$/, ''),
    durationMs: Math.round(millisecondsOf(data['time spent'])),
    // etcd logs -1 for methods without keys.
    responseBytes: Math.max(0, data['response size']),
  };
}

const unitMs: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };

/** Go's format of a duration, as in `312.5ms` or `1m2.5s`. */
const millisecondsOf = (duration: string): number =>
  [...duration.matchAll(/([\d.]+)([^\d.]+)/g)].reduce(
    (sum, [, amount, unit = '']) => sum + Number(amount) * (unitMs[unit] ?? 0),
    0,
  );

/**
 * Reads protobuf's text format, as in `key:"/a/" range_end:"/a0" limit:5`. A transaction is attributed to its first
 * key, which is that of its first comparison if it has one.
 */
export function rangeIn(content: string): Pick<SlowRequest, 'key' | 'rangeEnd'> {
  const strings = content.matchAll(/\b(\w+): ?"([^"\\]*(?:\\.[^"\\]*)*)"/g);
  // The first two quoted fields, each as a name and a value.
  const [[, name, key = ''] = [], [, nextName, end = ''] = []] = strings;
  if (name !== 'key') return { key: null, rangeEnd: null };
  return { key: base64Of(key), rangeEnd: nextName === 'range_end' ? base64Of(end) : null };
}

const named: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const utf8Bytes = (text: string): string => Buffer.from(text).toString('latin1');

/** Up to 3.6, etcd escapes bytes in octal. 3.7 uses hexadecimal and Unicode escapes, and leaves valid UTF-8 as it is. */
function base64Of(literal: string): string {
  const bytes = utf8Bytes(literal).replaceAll(
    /\\(?:([0-7]{3})|x([\da-f]{2})|u([\da-f]{4})|(.))/g,
    (_, octal?: string, hex?: string, unicode?: string, other = '') => {
      if (unicode !== undefined) return utf8Bytes(String.fromCharCode(Number.parseInt(unicode, 16)));
      if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8));
      return hex === undefined ? (named[other] ?? other) : String.fromCharCode(Number.parseInt(hex, 16));
    },
  );
  return Buffer.from(bytes, 'latin1').toString('base64');
}
