export const helpWidth = 80;

/** Breaks text at spaces. A word that is longer than `width` stays whole. */
export function wrap(text: string, width = helpWidth): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) lines[lines.length - 1] += ` ${word}`;
    else lines.push(word);
  }
  return lines;
}

/** Paragraphs for the end of a help page. */
export const notes = (...paragraphs: string[]): string =>
  paragraphs.map((text) => `\n${wrap(text).join('\n')}`).join('\n');

/** The examples of a help page. A long one continues on the next line, before an option, as in a shell. */
export const examples = (...commands: string[]): string =>
  `\nExamples:\n${commands.map((command) => continued(`  $ nanny ${command}`)).join('\n')}`;

function continued(line: string): string {
  const at = line.length <= helpWidth ? -1 : line.lastIndexOf(' --', helpWidth - 2);
  return at <= 6 ? line : `${line.slice(0, at)} \\\n${continued(`     ${line.slice(at)}`)}`;
}
