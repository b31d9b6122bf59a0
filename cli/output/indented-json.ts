import { shown, yamlString } from '../../contracts/api/plain-text.ts';

const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;

/** An empty object or list is one token, which may have white space inside. */
const withoutSpace = (token: string): string => (token[0] === '"' ? token : token.replaceAll(/\s/g, ''));

/** Puts each item of valid JSON on a line. Parsing it would round numbers and reorder keys. */
export function indented(json: string): string {
  const parts: string[] = [];
  let newLine = '\n';
  for (const token of json.match(tokens) ?? []) {
    if (token === '{' || token === '[') {
      newLine += '  ';
      parts.push(token, newLine);
    } else if (token === '}' || token === ']') {
      newLine = newLine.slice(0, -2);
      parts.push(newLine, token);
    } else if (token === ',') parts.push(token, newLine);
    else if (token === ':') parts.push(': ');
    else parts.push(withoutSpace(token));
  }
  return `${shown(parts.join(''), '\n')}\n`;
}

/** The part of a path that names a field. */
export const stepTo = (name: string): string =>
  /^[\w-]+$/.test(name) ? `.${name}` : `[${yamlString(name)}]`;

/**
 * For the result of `indented`: finds the path of a line, such as `hosts[0].name`. The first line is 1, and a closing
 * bracket belongs to the item before it. Lines must be asked for in ascending order.
 */
export function pathsInJson(text: string): (line: number) => string {
  const lines = text.split('\n');
  /** For each level of the current item: its line, and how many items precede it. */
  const levels: { readonly content: string; readonly index: number }[] = [];
  let next = 1;
  return (line) => {
    for (; next < line; next += 1) {
      const content = lines[next]!.trimStart();
      if (content[0] === '}' || content[0] === ']') continue;
      const depth = (lines[next]!.length - content.length) / 2;
      const index = (levels[depth - 1]?.index ?? -1) + 1;
      levels.length = depth - 1;
      levels.push({ content, index });
    }
    const steps = levels.map(({ content, index }) => {
      const [, name] = /^("[^"\\]*(?:\\.[^"\\]*)*"): /.exec(content) ?? [];
      return name === undefined ? `[${index}]` : stepTo(JSON.parse(name));
    });
    return steps.join('').replace(/^\./, '');
  };
}
