import { isMap, isNode, isScalar, isSeq, parseDocument } from 'yaml';
import { stepTo } from '../../output/indented-json.ts';
import { yamlText } from '../../output/yaml-output.ts';

/** As kubectl prints an object. */
export const yamlOf = (object: unknown, { isForDiff = false } = {}): string =>
  yamlText(object, { sortMapEntries: true, indentSeq: false, isForDiff });

/** Finds the path of a line, such as `spec.containers[0].image`. The first line is 1. */
export function pathsIn(text: string): (line: number) => string {
  const { contents } = parseDocument(text, { uniqueKeys: false });
  const ends = [...text.matchAll(/\n/g)].map(({ index }) => index);
  const pathTo = (node: unknown, end: number): string => {
    const hasBegun = (inner: unknown) => isNode(inner) && inner.range![0] < end;
    const index = isSeq(node) ? node.items.findLastIndex(hasBegun) : -1;
    if (isSeq(node) && index >= 0) return `[${index}]${pathTo(node.items[index], end)}`;
    const pair = isMap(node) ? node.items.findLast(({ key }) => hasBegun(key)) : undefined;
    if (!isScalar(pair?.key)) return '';
    return `${stepTo(String(pair.key.value))}${pathTo(pair.value, end)}`;
  };
  return (line) => pathTo(contents, ends[line - 1]!).replace(/^\./, '');
}
