import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { pathToFileURL } from 'node:url';

const flag = '--enable-source-maps';

/**
 * With `--enable-source-maps`, each worker would read its function's source map when it starts, which slows every
 * start. So workers run without the flag, and stack traces get their positions when they are logged.
 */
export function deferSourceMaps(
  bundle: string,
  variables: Readonly<Record<string, string>>,
): { variables: Readonly<Record<string, string>>; withSourcePositions(line: string): string } {
  const options = variables.NODE_OPTIONS?.split(' ') ?? [];
  if (!options.includes(flag)) return { variables, withSourcePositions: (line) => line };
  const url = pathToFileURL(bundle).href;
  const frame = new RegExp(`${url.replace(/[^\w/:-]/g, '\\$&')}:(\\d+):(\\d+)`, 'g');
  let map: SourceMap | undefined;
  const inSource = (position: string, line: string, column: string): string => {
    map ??= readMap(`${bundle}.map`);
    // Stack traces count from 1, and source maps from 0 (Node's docs, `sourceMap.findEntry`).
    const entry = map?.findEntry(Number(line) - 1, Number(column) - 1);
    if (entry === undefined || !('originalSource' in entry)) return position;
    return `${entry.originalSource}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
  };
  return {
    variables: { ...variables, NODE_OPTIONS: options.filter((option) => option !== flag).join(' ') },
    withSourcePositions: (line) => line.replace(frame, inSource),
  };
}

/** Node ignores a missing or damaged source map too. */
function readMap(file: string): SourceMap | undefined {
  try {
    return new SourceMap(JSON.parse(readFileSync(file, 'utf8')));
  } catch {
    return undefined;
  }
}
