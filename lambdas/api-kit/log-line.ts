import * as z from 'zod';
import { isoTimeSchema } from '../../contracts/spec/names.ts';
import type { LogEvent } from '../engine/ports/logs.ts';

export const logLineSchema = z.strictObject({
  id: z.string().describe('The same in every response. Use it to drop duplicates when you poll.'),
  at: isoTimeSchema,
  member: z.string(),
  source: z.string().describe('`etcd`, `nanny`, or `task` for output that is not a structured log line.'),
  level: z.string().describe('For example `info`, `warn` or `error`; `raw` for unstructured output.'),
  message: z.string().describe('Not escaped: it may contain control characters.'),
  fields: z.record(z.string(), z.unknown()).describe('The other fields of a structured log line.'),
});

export type LogLine = z.infer<typeof logLineSchema>;

/** The format that the nanny writes, for itself and for etcd. */
const structuredSchema = z.looseObject({
  source: z.string().default('task'),
  level: z.string().default('raw'),
  msg: z.string(),
});

export function logLineOf({ id, at, text }: LogEvent, member: string): LogLine {
  const { source, level, msg: message, ts: _ts, ...fields } = parse(text);
  return { id, at: at.toISOString(), member, source, level, message, fields };
}

function parse(text: string): z.infer<typeof structuredSchema> {
  try {
    // etcd logs some 64-bit IDs as numbers, which JSON.parse would round.
    const exact = JSON.parse(text, (_key, value: unknown, context?: { source?: string }) =>
      Number.isInteger(value) && !Number.isSafeInteger(value) ? (context?.source ?? value) : value,
    );
    return structuredSchema.parse(exact);
  } catch {
    return { source: 'task', level: 'raw', msg: text };
  }
}
