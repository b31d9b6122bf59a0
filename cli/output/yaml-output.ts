import { type ScalarTag, stringify } from 'yaml';
import { shown, yamlString } from '../../contracts/api/plain-text.ts';

/** Go's parser refuses or drops these (`yaml_parser_update_buffer` in go-yaml's readerc.go). */
const nonCharacters = /[\ufeff\ufffe\uffff]/g;
/** Go ignores underscores and case in a number, and knows more forms than YAML 1.1 (`resolve` in go-yaml's resolve.go). */
const otherType = /^([-+]?(0[box].*|(\d+\.?\d*|\.\d+)(e[-+]?\d+)?|\.inf|\.nan)|\d{4}-\d\d?-\d.*|<<|=)$/i;

/** Whether only double quotes make every parser, including kubectl's, read this text as it is. */
function needsQuotes(text: string, isForDiff: boolean): boolean {
  if (shown(text, '\n\t') !== text || text.search(nonCharacters) >= 0) return true;
  if (!text.includes('\n')) return /^\s|\s$|\t/.test(text) || otherType.test(text.replaceAll('_', ''));
  // The white space at the ends of a block depends on its indicators, and on what follows the document.
  return isForDiff ? text.trim() === '' : text.trim() !== text.replace(/\n$/, '') || text === '\n';
}

interface Layout {
  readonly sortMapEntries?: boolean;
  readonly indentSeq?: boolean;
  /** People read it, so text keeps its lines wherever it can. */
  readonly isForDiff?: boolean;
}

/** No aliases, no folded lines and no control characters. Kubernetes reads YAML 1.1, in which `no` is a Boolean. */
export function yamlText(document: unknown, { isForDiff = false, ...layout }: Layout = {}): string {
  const quoted: ScalarTag = {
    tag: 'tag:yaml.org,2002:str',
    default: true,
    identify: (value) => typeof value === 'string' && needsQuotes(value, isForDiff),
    resolve: (text) => text,
    stringify: ({ value }) =>
      yamlString(String(value)).replaceAll(
        nonCharacters,
        (found) => `\\u${found.charCodeAt(0).toString(16)}`,
      ),
  };
  return stringify(document, {
    ...layout,
    aliasDuplicateObjects: false,
    lineWidth: 0,
    blockQuote: 'literal',
    compat: 'yaml-1.1',
    doubleQuotedAsJSON: true,
    customTags: (tags) => [quoted, ...tags],
  });
}

/** Without the last line break, which printing adds. */
export const toYaml = (document: unknown): string => yamlText(document).slice(0, -1);
