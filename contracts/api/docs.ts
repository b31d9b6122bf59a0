/**
 * Messages name a page of the manual by its path in the repository and in the package. The manual has no public URL, so
 * the reader is also told the command that prints the page.
 */

/** The pages that a text names, each once and with its section, as `nanny docs` takes them: `guides/top#section`. */
export const pagesNamedIn = (text: string): string[] => [
  ...new Set(
    [...text.matchAll(/(?<![\w/.-])docs\/([\w/-]+)\.md\b(#[\w-]+)?/g)].map(
      ([, page, section = '']) => `${page}${section}`,
    ),
  ),
];

export const docsCommand = (page: string): string => `nanny docs ${page}`;

/** The text, followed by the command for each page that it names. */
export function withDocsCommand(text: string): string {
  const commands = pagesNamedIn(text).map(docsCommand);
  return commands.length === 0 ? text : `${text} (To read it, run: ${commands.join('; ')})`;
}
