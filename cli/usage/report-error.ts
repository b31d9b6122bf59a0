import { type Command, CommanderError } from 'commander';
import { oneLine } from '../../contracts/api/plain-text.ts';
import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import { CliError, exitCodes, UsageError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import { commandOf, commandPath } from '../terminal/arguments.ts';
import { correctionOf, namesMeantBy, optionsInsteadOfArguments } from './corrections.ts';
import { inUsersWords } from './reword.ts';

/** Prints the error that ended a command. @returns the exit code */
export function reportError(
  error: unknown,
  argv: readonly string[],
  program: Command,
  { output, report, cwd }: World,
): number {
  if (error instanceof CommanderError && error.exitCode === 0) return exitCodes.done;
  const failure = toCliError(error, argv, program);
  const { code, problems, exitCode } = failure;
  const first = inUsersWords(failure, argv, commandOf(argv, program).command, cwd);
  const lines = [first, ...failure.details.map((line) => `- ${line}`)].map(abridged);
  const message = lines.join('\n');
  if (wantsDocument(argv)) {
    const document = { error: { code, message, ...(problems.length > 0 ? { problems } : {}) } };
    output.out(JSON.stringify(document, undefined, 2), 'document');
  }
  // An internal error includes a stack trace, which keeps its line breaks.
  for (const line of lines) output.err(code === 'internal' ? line : oneLine(line));
  report({ kind: 'failed', text: message });
  return exitCode;
}

const longestWord = 500;
const longestLine = 5_000;

/** A message may quote an input of any length. Its end stays, because that has the reason. */
const abridged = (line: string): string =>
  withoutMiddle(
    line.replaceAll(/\S+|\s+/g, (word) => (word.length > longestWord ? withoutMiddle(word, 80) : word)),
    longestLine,
  );

const withoutMiddle = (text: string, most: number): string =>
  text.length <= most ? text : `${text.slice(0, most / 2)}…${text.slice(-most / 2)}`.toWellFormed();

/** Whether the user asked for JSON or YAML. Options after `--` belong to another program. */
function wantsDocument(argv: readonly string[]): boolean {
  const own = argv.slice(0, argv.indexOf('--') < 0 ? undefined : argv.indexOf('--'));
  return own.includes('--json') || /(?:^| )(?:-o|--output)[ =]?(?:json|yaml)(?: |$)/.test(own.join(' '));
}

function toCliError(error: unknown, argv: readonly string[], program: Command): CliError {
  if (error instanceof CliError) return error;
  if (error instanceof CommanderError) return usageError(error, argv, program);
  if (error instanceof ControlPlaneError)
    return new CliError(error.message, { code: error.code, cause: error });
  const { syscall, path, message } = error as NodeJS.ErrnoException;
  if (syscall !== undefined && path !== undefined)
    return new CliError(`A file or folder cannot be used: ${message}`, { cause: error });
  return new CliError(`Internal error in nanny: ${(error as Error).stack ?? String(error)}`, {
    code: 'internal',
    cause: error,
  });
}

function usageError(error: CommanderError, argv: readonly string[], program: Command): UsageError {
  const { command, next = '' } = commandOf(argv, program);
  const text = error.message.replace(/^error: /, '');
  const isUnknown = error.code === 'commander.unknownCommand';
  const hasSurplus =
    error.code === 'commander.excessArguments' ||
    (error.code === 'commander.missingMandatoryOptionValue' &&
      !command.registeredArguments.at(-1)?.variadic &&
      command.args.length > command.registeredArguments.length);
  const similar = /\(Did you mean (?:one of )?(.*)\?\)/.exec(text)?.[1]?.split(', ') ?? [];
  const correction = isUnknown || hasSurplus ? correctionOf(argv, program, similar) : undefined;
  if (correction !== undefined)
    return new UsageError(
      `${isUnknown ? `Unknown command '${next}'` : 'Too many arguments'}. Did you mean: ${correction}`,
    );
  const path = ['nanny', ...commandPath(command)].join(' ');
  const [meant] = isUnknown ? namesMeantBy(next, command) : [];
  if (meant !== undefined)
    return new UsageError(
      `Unknown command '${next}'. Did you mean "${path} ${meant}"? See: ${path} ${meant} --help`,
    );
  const sentence =
    text === '(outputHelp)'
      ? 'Specify a command.'
      : `${text.charAt(0).toUpperCase()}${text.slice(1)}`.replace(/([^.?!])$/, '$1.');
  const options = hasSurplus ? optionsInsteadOfArguments(command) : [];
  const advice = options.length > 0 ? ` Values follow an option, such as ${options.join(' or ')}.` : '';
  return new UsageError(`${sentence}${advice} See: ${path} --help`);
}
