import { shellWord } from '../../contracts/api/shell-word.ts';

/**
 * A CLI command, quoted for a shell so that a user's text cannot become a second command.
 * @param flags select the deployment (`About.flags`)
 */
export const commandLine = (words: readonly string[], flags: readonly string[] = []): string => {
  // Words after `--` are for another program, so the flags go before them.
  const end = words.indexOf('--');
  const [own, others] = end < 0 ? [words, []] : [words.slice(0, end), words.slice(end)];
  return ['nanny', ...own, ...flags, ...others].map(shellWord).join(' ');
};

/** A command that the API has given, for this deployment unless it names another. */
export const withFlags = (command: string, flags: readonly string[]): string =>
  command.includes(' --url ') ? command : [command, ...flags.map(shellWord)].join(' ');
