import type { Command } from 'commander';
import { shellWord } from '../../contracts/api/shell-word.ts';
import { sizesInOrder } from '../../contracts/spec/spec.ts';
import { commandOf, commandPath, operandPositions, subcommand } from '../terminal/arguments.ts';
import { hasPassword, typedOptions } from './typed.ts';

/** Words that other tools use, and the commands that they may mean. The first command that fits is suggested. */
const synonyms: readonly (readonly [words: string, commands: string])[] = [
  ['status describe show info inspect health members get', 'get, list, status'],
  ['ls ps list tenants clusters', 'list, get, status'],
  ['rm del remove destroy drop delete', 'delete, remove, release, revoke, destroy'],
  ['new add make create', 'create, issue, set'],
  ['edit set modify configure', 'update, resize, scale, set'],
  ['stop sleep suspend down', 'hibernate, stop, local stop'],
  ['start up', 'wake, start, local start'],
  ['unpause', 'resume'],
  ['snapshot save', 'backup create, create'],
  ['snapshots', 'backup list'],
  ['certs certificates', 'cert list'],
  ['rollback rewind', 'restore'],
  ['events', 'timeline'],
  ['tail', 'logs'],
  ['endpoints', 'connect'],
  ['exec', 'etcdctl'],
  ['port-forward proxy', 'tunnel'],
  ['ui dashboard', 'console'],
  ['doctor diagnose', 'check'],
  ['price pricing', 'cost'],
  ['switch', 'use, context use'],
];

const [members, size, version] = [
  /^[135]$/,
  new RegExp(`^(${sizesInOrder.join('|')})$`),
  /^\d+(\.\d+){1,2}$/,
];
const anything = /./;

/** The options whose values users also try as arguments. */
const optionsForSurplus: Readonly<Record<string, Readonly<Record<string, RegExp>>>> = {
  create: { '--members': members, '--size': size, '--version': version },
  update: { '--members': members, '--size': size, '--version': version },
  scale: { '--members': members },
  resize: { '--size': size, '--storage': /^\d+(G|Gi|GB|GiB)$/i },
  upgrade: { '--version': version },
  'fleet patch': { '--version': /^(v?\d+(\.\d+){1,2}|latest)$/ },
  restore: { '--to': anything },
  apply: { '--file': anything },
  list: { '--label': /=/ },
  cost: { '--tenants': /^\d+$/, '--size': size },
  tunnel: { '--port': /^\d+$/ },
  console: { '--port': /^\d+$/ },
  'backup download': { '--out': anything },
  'cert issue': { '--user': anything },
  'context set': { '--url': /^https?:/ },
};

/**
 * The command line that the user probably meant, with their own arguments and options.
 * @param similar names of commands that are spelled almost like the unknown one
 */
export function correctionOf(
  argv: readonly string[],
  program: Command,
  similar: readonly string[],
): string | undefined {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const positions = operandPositions(argv.slice(0, end), program);
  const operands = positions.map((at) => argv[at]!);
  const options = argv.filter((_, at) => !positions.includes(at));
  // Other tools want a noun, as in `create tenant shop` and `tenant list`.
  const noun = operands.slice(0, 2).findIndex((word) => /^(tenant|cluster)s?$/.test(word));
  const readings = noun < 0 ? [operands] : [operands.toSpliced(noun, 1), operands];
  const lines = readings
    .flatMap((words) => candidatesFor(words, program, similar))
    .flatMap((words) => fitted(words, options, program) ?? []);
  return (lines.find(({ isComplete }) => isComplete) ?? lines[0])?.text;
}

function candidatesFor(
  words: readonly string[],
  program: Command,
  similar: readonly string[],
): (readonly string[])[] {
  const { command } = commandOf(words, program);
  const path = commandPath(command);
  const [next = '', ...rest] = words.slice(path.length);
  // The verb before its noun, as in `list backups shop`.
  const swapped = [words[1]?.replace(/s$/, '') ?? '', words[0] ?? '', ...words.slice(2)];
  const isSwapped = subcommand(program, swapped[0])?.commands.some((each) => each.name() === swapped[1]);
  if (isSwapped) return [swapped];
  if (command.commands.length === 0) return path[0] === 'list' ? [words, words.with(0, 'get')] : [words];
  const meant = namesMeantBy(next, command);
  return (meant.length > 0 ? meant : similar).map((name) => [...path, ...name.split(' '), ...rest]);
}

/** The commands below `parent` that an unknown word may stand for: by its meaning, or as a verb without its noun. */
export function namesMeantBy(typed: string, parent: Command): string[] {
  const word = typed.toLowerCase();
  const meant = synonyms.find(([known]) => known.split(' ').includes(word))?.[1].split(', ');
  const inGroups = parent.commands.map((group) => `${group.name()} ${word}`);
  return [word, ...(meant ?? inGroups)].filter(
    (name) => commandOf(name.split(' '), parent).next === undefined,
  );
}

/** The line for these words, unless the command would refuse them. What it still needs appears as a placeholder. */
function fitted(words: readonly string[], options: readonly string[], program: Command) {
  const { command } = commandOf(words, program);
  if (command.commands.length > 0 || !accepts(command, options)) return undefined;
  const { registeredArguments: expected } = command;
  const depth = commandPath(command).length;
  const end = expected.at(-1)?.variadic ? words.length : depth + expected.length;
  const added = words.slice(end).map((word) => optionFor(word, command));
  if (!added.every((each) => each !== undefined)) return undefined;
  const given = [...added.map(({ flag }) => flag), ...typedOptions(options, command).map(({ flag }) => flag)];
  if (added.some(({ flag }, at) => flag !== '--file' && given.lastIndexOf(flag) !== at)) return undefined;
  const missing = [
    ...expected.slice(words.length - depth).flatMap((each) => (each.required ? `<${each.name()}>` : [])),
    ...command.options.flatMap(({ mandatory, long, flags }) =>
      mandatory && !given.includes(long!) ? flags : [],
    ),
  ];
  const parts = [
    ...words.slice(0, end).map(shellWord),
    ...missing,
    ...added.map(({ text }) => text),
    ...options.map(shellWord),
  ];
  return { text: `nanny ${parts.join(' ')}`, isComplete: missing.length === 0 };
}

/** A line with a password is never repeated. */
function accepts(command: Command, options: readonly string[]): boolean {
  const typed = typedOptions(options, command);
  const own = options.slice(0, options.includes('--') ? options.indexOf('--') : undefined);
  const isKnown = (word: string): boolean =>
    typed.some(({ flag, text }) => [text, `${flag}=${text}`, flag + text].includes(word)) ||
    command.options.some(({ long, short }) => word === long || word === short);
  const takesRest = own.length === options.length || command.registeredArguments.at(-1)?.variadic === true;
  return takesRest && own.every(isKnown) && !typed.some(hasPassword);
}

/** The option that a surplus argument stands for, such as `3` or `members=3`. */
function optionFor(word: string, command: Command): { flag: string; text: string } | undefined {
  const path = commandPath(command).join(' ');
  const [, name, value = ''] = /^([a-z-]+)=(.+)$/.exec(word) ?? [];
  const named = command.options.find((option) => option.required && option.name() === name)?.long;
  if (named) return { flag: named, text: `${named} ${shellWord(value)}` };
  const [flag] =
    Object.entries(optionsForSurplus[path] ?? {}).find(([, pattern]) => pattern.test(word)) ?? [];
  return flag === undefined ? undefined : { flag, text: `${flag} ${shellWord(word)}` };
}

/** The options to point to if a surplus argument is no valid value of any. */
export const optionsInsteadOfArguments = (command: Command): string[] =>
  Object.keys(optionsForSurplus[commandPath(command).join(' ')] ?? {});
