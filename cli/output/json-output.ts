/** Lists and objects down to this depth are printed part by part. A document's long lists are no deeper. */
const splitDepth = 3;

/** The text of `JSON.stringify(value, undefined, 2)` in whole lines. As one string, it could exceed V8's limit of 512 MiB. */
export function* jsonParts(value: unknown, depth = 0, before = '', after = ''): Generator<string> {
  const indent = '  '.repeat(depth);
  const entries = depth < splitDepth ? entriesOf(value) : [];
  if (entries.length === 0) {
    const text = JSON.stringify(value, undefined, 2) ?? 'null';
    yield `${indent}${before}${text.replaceAll('\n', `\n${indent}`)}${after}`;
    return;
  }
  const [open, close] = Array.isArray(value) ? '[]' : '{}';
  yield `${indent}${before}${open}`;
  for (const [n, [name, inner]] of entries.entries())
    yield* jsonParts(inner, depth + 1, name, n < entries.length - 1 ? ',' : '');
  yield `${indent}${close}${after}`;
}

/** Each part, with the text that precedes it. */
function entriesOf(value: unknown): (readonly [string, unknown])[] {
  if (Array.isArray(value)) return value.map((item) => ['', item]);
  if (typeof value !== 'object' || value === null || 'toJSON' in value) return [];
  return Object.entries(value)
    .filter(([, inner]) => inner !== undefined && typeof inner !== 'function')
    .map(([name, inner]) => [`${JSON.stringify(name)}: `, inner]);
}
