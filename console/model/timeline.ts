import { callersOf } from '../../client/text/callers.ts';
import { parseJson } from '../../contracts/lib/parse-json.ts';
import type { EventCode } from '../../contracts/wire/codes.ts';
import { messageText } from './message.ts';
import type { TimelineEvent } from './types.ts';

export const kindLabels: Readonly<Record<TimelineEvent['kind'], string>> = {
  seen: 'Observed',
  decided: 'Decided',
  done: 'Done',
  refused: 'Blocked',
};

/** `nanny etcdctl`, `nanny top` and the console get credentials implicitly, so these events can crowd out all others. */
const isRoutineAccess = (event: TimelineEvent): boolean => hasCode(event, 'certificate-issued', 'data-read');

const hasCode = (event: TimelineEvent, ...codes: EventCode[]): boolean =>
  codes.some((code) => code === (event.ready ? 'condition-changed' : event.code));

export interface EventFilter {
  readonly text: string;
  /** Empty for all kinds. */
  readonly kind: string;
  readonly showsAccess: boolean;
}

export const defaultFilter: EventFilter = { text: '', kind: '', showsAccess: false };

/** Whether `text` contains every word of `search`, ignoring case. */
export const containsWords = (text: string, search: string): boolean =>
  search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.toLowerCase().includes(word));

export const matchesFilter = (event: TimelineEvent, { text, kind, showsAccess }: EventFilter): boolean =>
  (kind === '' || kind === event.kind) &&
  (showsAccess || !isRoutineAccess(event)) &&
  containsWords([eventText(event.message), event.member, event.rule, ...callersOf(event)].join(' '), text);

/** The Overview shows the current conditions, so its events leave out their changes. */
export const isForOverview = (event: TimelineEvent): boolean =>
  !isRoutineAccess(event) && !hasCode(event, 'condition-changed', 'phase-changed');

/** The message of an event as the timeline shows it. */
export const eventText = (message: string): string => withoutJson(messageText(message));

/** Rewrites the JSON in a message as text. Messages contain JSON for changed settings and for quoted etcd log lines. */
export function withoutJson(message: string): string {
  const start = message.search(/\{["}]|\[["\]]/);
  if (start < 0) return message;
  const [before, rest] = [message.slice(0, start), message.slice(start)];
  for (const { index } of rest.matchAll(/[}\]]/g)) {
    const value = parseJson(rest.slice(0, index + 1));
    if (value !== undefined) return before + describe(value) + withoutJson(rest.slice(index + 1));
  }
  // Long messages are truncated, which leaves a log line without its end.
  const parts = [...rest.matchAll(/"(?:msg|error)":"((?:[^"\\]|\\.)*)/g)].map(([, text]) => text);
  return parts.length === 0 ? message : before + parts.join(': ');
}

function describe(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value ?? 'none');
  const { msg, error, level } = value as Record<string, unknown>;
  if (msg !== undefined && level !== undefined) return [msg, error].filter(Boolean).join(': ');
  const parts = Array.isArray(value)
    ? value.map(describe)
    : Object.entries(value).map(([name, item]) => `${name}: ${describe(item)}`);
  return parts.length === 0 ? 'none' : `(${parts.join(', ')})`;
}
