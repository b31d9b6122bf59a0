import { type UndoRequest, undoWords } from '../../../client/text/data/command-words.ts';
import { shellWord } from '../../../contracts/api/shell-word.ts';
import { textOf } from '../text.ts';

/** The output would change a typed tab, and would add the target's flags after "nanny " (cli/terminal/suggestions.ts). */
const printableKey = (typed: string): string =>
  typed.replaceAll(/[^\\]+/g, (part) => textOf(Buffer.from(part))).replaceAll('nanny ', 'nanny\\x20');

export function commandFor(tenantId: string, request: UndoRequest): string {
  const quote = (word: string) =>
    shellWord([request.kubeconfig, request.kubeContext].includes(word) ? word : printableKey(word));
  return [
    'nanny',
    ...undoWords(tenantId, request).map((word) => (/^revision \d+$/.test(word) ? `"${word}"` : quote(word))),
  ].join(' ');
}
