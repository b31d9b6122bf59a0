/**
 * The position after each separator of a key, except a leading one. The separator is the first `/` or `:` in the key, or
 * failing that the first `|`, `#` or `.`. In a path, the last segment is divided further at each `:`.
 * @param given replaces that detection
 */
export function segmentEnds(key: string, given?: string): number[] {
  const separator = given ?? (/[/:]/.exec(key) ?? /[|#.]/.exec(key))?.[0];
  const ends: number[] = [];
  const addAll = (text: string) => {
    for (let at = key.indexOf(text, ends.at(-1) ?? 1); at >= 0; at = key.indexOf(text, at + text.length)) {
      ends.push(at + text.length);
    }
  };
  if (separator) addAll(separator);
  if (given === undefined && separator === '/') addAll(':');
  return ends;
}
