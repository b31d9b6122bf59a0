import { Document, Scalar, visit } from 'yaml';
import { shown } from '../../../lambdas/lib/plain-text.ts';

/** As kubectl prints an object: sorted keys and no folded lines. Kubernetes reads YAML 1.1, in which `no` is a Boolean. */
export function yamlOf(object: unknown): string {
  const document = new Document(object, {
    aliasDuplicateObjects: false,
    compat: 'yaml-1.1',
    sortMapEntries: true,
  });
  visit(document, {
    Scalar(_, node) {
      // Only double quotes have escapes, and `shown` escapes the characters that a terminal would interpret.
      if (typeof node.value === 'string' && shown(node.value, '\n\t') !== node.value)
        node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  const options = {
    lineWidth: 0,
    indentSeq: false,
    doubleQuotedMinMultiLineLength: Number.POSITIVE_INFINITY,
  };
  return shown(document.toString(options), '\n\t');
}
