import type { Command, Option } from 'commander';
import { shellWord } from '../../contracts/api/shell-word.ts';

/** An option with a value, as it stands on the command line. */
export interface TypedOption {
  readonly option: Option;
  /** Its long or its short name. */
  readonly flag: string;
  readonly text: string;
}

/** Commander keeps only the parsed values, so this reads the command line again. */
export function typedOptions(argv: readonly string[], command: Command): TypedOption[] {
  const found: TypedOption[] = [];
  for (let at = 0; at < argv.length && argv[at] !== '--'; at += 1) {
    const word = argv[at]!;
    const [, flag = word, attached] = /^(--[^=]+)=(.*)$/s.exec(word) ?? /^(-[^-])(.+)$/s.exec(word) ?? [];
    const option = command.options.find(({ long, short }) => flag === long || flag === short);
    if (!option?.required) continue;
    const text = attached ?? argv[++at];
    if (text !== undefined) found.push({ option, flag, text });
  }
  return found;
}

export const hasPassword = ({ option, text }: TypedOption): boolean =>
  option.flags.includes('password>') ||
  (option.long === '--user' && text.includes(':')) ||
  /:[^\s/]*@/.test(text);

const longestShown = 200;

/** A value as a shell takes it. */
export const shownValue = (text: string): string =>
  text.length > longestShown ? `${shellWord(text.slice(0, 40))}…` : shellWord(text);

/** Such as `--ttl 30d`. Errors end up in logs, so a value with a password is left out. */
export const shownOption = (typed: TypedOption): string =>
  hasPassword(typed) ? typed.flag : `${typed.flag} ${shownValue(typed.text)}`;

export const dashed = (name: string): string =>
  name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
