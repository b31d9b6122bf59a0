import { existsSync } from 'node:fs';
import { docsCommand, pagesNamedIn } from '../../contracts/api/docs.ts';
import type { Output } from '../system/world.ts';
import { fileOf, type Manual } from './pages.ts';

/**
 * Notes the pages of the manual that a command's output names, so that the command can end by saying how to read them.
 * The output itself stays as it is, because it may be a tenant's data or a file for a client.
 */
export function watchMentions(manual: Manual, { out, err }: Output): { output: Output; hints(): string[] } {
  const named = new Set<string>();
  const note = (text: string): void => {
    for (const page of pagesNamedIn(text))
      if (existsSync(fileOf(manual, page.split('#')[0]!))) named.add(page);
  };
  return {
    output: {
      out(text, as) {
        if (as !== 'document') note(text);
        out(text, as);
      },
      err(text) {
        note(text);
        err(text);
      },
    },
    hints: () =>
      named.size === 0
        ? []
        : ['To read the documentation, run:', ...[...named].map((page) => `  ${docsCommand(page)}`)],
  };
}
