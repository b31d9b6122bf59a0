import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command, CommanderError, type Option } from 'commander';
import { shown } from '../../contracts/api/plain-text.ts';
import { inContext } from '../deployment/contexts.ts';
import { watchMentions } from '../docs/mentions.ts';
import type { ExplainingParser } from '../options/values.ts';
import { notes } from '../output/help-text.ts';
import { type CliError, exitCodes } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import { allCommands, operandPositions, subcommand, withDefaultSubcommand } from '../terminal/arguments.ts';
import { contextOf, withCommonOptions, withIfId } from '../terminal/context.ts';
import type { Define } from '../terminal/define.ts';
import { formatHelp } from '../terminal/help.ts';
import { suggestions } from '../terminal/suggestions.ts';
import { reportError } from '../usage/report-error.ts';
import { inUsersWords } from '../usage/reword.ts';
import { commandTable } from './table.ts';

const commandNames = Object.keys(commandTable);

/**
 * Runs the CLI once.
 * @param argv the arguments after the program name
 * @returns the exit code
 */
export async function runCli(argv: readonly string[], world: World): Promise<number> {
  const { program, run } = await createCli(world, argv);
  if (argv.length > 0) return run();
  program.outputHelp();
  return exitCodes.wrongUse;
}

/**
 * The command tree, and a function that runs the command line.
 * @param argv If it names a command, the tree has only that one.
 */
export async function createCli(
  base: World,
  argv: readonly string[] = [],
): Promise<{ program: Command; run(): Promise<number> }> {
  let suggest = (text: string): string => text;
  const mentions = watchMentions(base, base.output);
  const world: World = { ...base, output: escaped(mentions.output, (text) => suggest(text)) };
  let words: readonly string[] = [];
  let exitCode: number = exitCodes.done;
  const program = new Command('nanny');

  function register(parent: Command, ...[usage, build, act]: Parameters<Define>): void {
    const command = build(parent.command(usage));
    const interpretations: string[] = [];
    for (const option of command.options) collectInterpretations(option, interpretations);
    if (usage.includes(' <tenant>')) withIfId(command);
    withCommonOptions(command).action(async (...received: unknown[]) => {
      const typed = command.optsWithGlobals();
      const args = received.slice(0, -2) as string[];
      const { ifId: id } = typed as { ifId?: string };
      suggest = suggestions(
        commandNames.filter((name) => name !== 'context' && name !== 'docs'),
        typed,
      );
      const group = parent.name();
      const isLocal = group === 'local' || group === 'chaos';
      const options =
        group === 'context' || command.name() === 'docs' ? typed : await inContext(world, typed, isLocal);
      const expected = id === undefined ? undefined : { tenantId: String(args[0]), id };
      const explain = (error: CliError) => inUsersWords(error, words, command, world.cwd);
      const context = await contextOf(world, options, explain, expected);
      for (const line of interpretations) context.progress(line);
      exitCode = (await act(context, options as never, ...args)) ?? exitCodes.done;
    });
  }

  const define =
    (parent: Command): Define =>
    (usage, build, act) =>
      register(parent, usage, build, act as never);

  async function add(names: readonly string[]): Promise<void> {
    await defineCommands(
      program,
      names.filter((name) => !subcommand(program, name)),
      define,
    );
    for (const command of allCommands(program)) configureOutput(command, world);
  }

  withCommonOptions(program)
    .usage('<command> [options]')
    .description('Managed etcd for your AWS account: a dedicated, highly available etcd cluster per tenant.')
    .option('-V, --version', 'print the version of nanny')
    .helpOption('-h, --help', 'show help')
    .helpCommand('help [command]', 'show help for a command')
    .enablePositionalOptions()
    .on('option:version', () => {
      world.output.out(versionOf(world));
      throw new CommanderError(exitCodes.done, 'commander.version', '');
    });
  const named = argv[operandPositions(argv, program)[0] ?? -1] ?? '';
  await add(commandNames.includes(named) && named !== 'completion' ? [named] : commandNames);

  return {
    program,
    async run() {
      words = withDefaultSubcommand(argv, program);
      let isHelp = false;
      try {
        await program.parseAsync(words, { from: 'user' });
        return exitCode;
      } catch (error) {
        isHelp = error instanceof CommanderError && error.exitCode === exitCodes.done;
        // A correction may suggest any other command.
        if (error instanceof CommanderError && !isHelp) await add(commandNames);
        return reportError(error, words, program, world);
      } finally {
        const hint = mentions.hints().join('\n');
        if (hint !== '' && isHelp) base.output.out(`\n${hint}`);
        else if (hint !== '') base.output.err(hint);
      }
    },
  };
}

/** Adds the top-level commands of these names to the program, in this order. */
async function defineCommands(
  program: Command,
  names: readonly string[],
  define: (parent: Command) => Define,
): Promise<void> {
  for (const name of names) {
    const entry = commandTable[name]!;
    if (typeof entry === 'function') {
      (await entry())(define(program), program);
      continue;
    }
    const group = withCommonOptions(program.command(name))
      .usage('<command> [options]')
      .description(entry.description)
      .helpCommand('help [command]', 'show help for a command')
      .addHelpText('after', notes(...(entry.note === undefined ? [] : [entry.note])));
    for (const load of entry.commands) (await load())(define(group), program);
  }
}

/** Records how the option's value was interpreted, so that the user sees it before the command runs. */
function collectInterpretations(option: Option, interpretations: string[]): void {
  const parse = option.parseArg as Partial<ExplainingParser<unknown>> | undefined;
  if (parse?.explain === undefined) return;
  const { explain } = parse;
  option.argParser((text: string) => {
    const value = (parse as ExplainingParser<unknown>)(text);
    const meaning = explain(text, value);
    if (meaning !== undefined) interpretations.push(`${option.long} "${text}" is read as: ${meaning}`);
    return value;
  });
}

/**
 * Output may contain text from other users. Its control characters are escaped so that it cannot control the terminal.
 * JSON and YAML parsers undo the escapes.
 */
const escaped = ({ out, err }: World['output'], suggest: (text: string) => string): World['output'] => ({
  out: (text, as) => void out(shown(as === 'document' ? text : suggest(text), '\n\t'), as),
  err: (text) => err(shown(suggest(text), '\n\t')),
});

/** Makes Commander throw instead of exiting the process, and print only through `output`. */
function configureOutput(command: Command, { output }: World): void {
  command.exitOverride();
  command.showHelpAfterError(false);
  command.configureHelp({ formatHelp });
  command.configureOutput({
    writeOut: (text) => output.out(text.trimEnd()),
    writeErr: (text) => output.err(text.trimEnd()),
    outputError: () => {},
  });
}

function versionOf({ repoDir }: World): string {
  const { version } = JSON.parse(readFileSync(join(repoDir, 'package.json'), 'utf8')) as { version: string };
  return version;
}
