// Removes the names of keys from the members' log lines. They are tenant data, and a viewer may read the logs. The fields
// are those of the zap calls in etcd's modules `server` and `pkg`, 3.5 to 3.7.

import type { LogLine } from '../../../../api-kit/log-line.ts';

const hidden = '(hidden)';

type Hide = (text: string) => string;
const whole: Hide = () => hidden;
/** Protobuf's text format, as in `key:"/a" limit:5`. */
const quoted: Hide = (text) => text.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"?/gs, hidden);
/** The fields of a trace are not escaped, as in `{range_begin:/a; range_end:; }` (`writeFields` in pkg/traceutil). */
const traced: Hide = (text) => text.replace(/\{.*\}/s, `{${hidden}}`);

const hideIn = new Map<string, Hide>([
  ...['key', 'keys', 'request key', 'range-end'].map((name) => [name, whole] as const),
  ...['request', 'request content', 'raft-request'].map((name) => [name, quoted] as const),
  ...['detail', 'steps'].map((name) => [name, traced] as const),
]);

/** In text that is not structured, such as a panic or a line that was cut off, the end of a key is unknown. */
const fromFirstKey = /\b(keys?|range[-_]begin|range[-_]end)\\?"?:.*/s;

function without(value: unknown, hide: Hide): unknown {
  if (Array.isArray(value)) return value.map((each) => without(each, hide));
  return typeof value === 'string' ? hide(value) : hidden;
}

export function withoutKeyNames(line: LogLine): LogLine {
  if (line.source === 'nanny') return line;
  const fields = Object.entries(line.fields).map(([name, value]) => {
    const hide = hideIn.get(name);
    return [name, hide ? without(value, hide) : value];
  });
  return {
    ...line,
    message: line.message.replace(fromFirstKey, `$1:${hidden}`),
    fields: Object.fromEntries(fields),
  };
}
