import { shellWord } from '../../contracts/api/shell-word.ts';
import type { CommonOptions } from './context.ts';

/**
 * Adds the deployment of the user's own command to the commands that a text suggests: after `--state /tmp/second`,
 * `nanny delete acme` becomes `nanny --state /tmp/second delete acme`. Otherwise they would reach another deployment's
 * tenant.
 * @param commands names of all commands: "nanny needs Node 24" suggests none
 */
export function suggestions(
  commands: readonly string[],
  { url, state, region }: CommonOptions,
): (text: string) => string {
  const flags = Object.entries({ url, state, region })
    .filter((entry): entry is [string, string] => entry[1] !== undefined)
    .map(([name, value]) => `--${name} ${shellWord(value)} `)
    .join('');
  if (flags === '') return (text) => text;
  // A suggestion that names its deployment itself is left alone, and so is what was done "by nanny chaos".
  const suggested = new RegExp(
    `(?<!\\bby )\\bnanny (?=(?:${commands.join('|')})\\b)(?!.*--(?:url|state) )`,
    'g',
  );
  return (text) => text.replaceAll(suggested, () => `nanny ${flags}`);
}
