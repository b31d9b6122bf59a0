import { readFileSync } from 'node:fs';
import type { Command, Option } from 'commander';
import { createCli } from '../../cli/commands/program.ts';
import type { World } from '../../cli/system/world.ts';
import { allCommands, commandPath, subcommand } from '../../cli/terminal/arguments.ts';
import { isGlobalOption } from '../../cli/terminal/context.ts';
import { commandGroups } from '../../cli/terminal/help.ts';
import { fieldsOfSpec } from '../../contracts/spec/spec.ts';
import { code, fillPage, generatedFrom } from './markdown.ts';
import { describeOnce, type OptionRow, optionTable } from './option-tables.ts';

const { program } = await createCli({ output: {} } as World);
const help = program.createHelp();

/** Help is plain text, in which Markdown would hide `<tenant>` as a tag and read `*` as emphasis. */
const escaped = (text: string): string => text.replaceAll(/[<*]/g, '\\$&');
const sentence = (text: string): string => `${escaped(text.charAt(0).toUpperCase() + text.slice(1))}.`;

const nameOf = (command: Command): string => ['nanny', ...commandPath(command)].join(' ');

const usageOf = (command: Command): string =>
  [
    nameOf(command),
    ...command.registeredArguments.map((argument) => {
      const name = `${argument.name()}${argument.variadic ? '...' : ''}`;
      return argument.required ? `<${name}>` : `[${name}]`;
    }),
  ].join(' ');

const childrenOf = (command: Command): Command[] =>
  help.visibleCommands(command).filter((child) => child.name() !== 'help');

const groups = Object.entries(commandGroups).map(
  ([title, names]) => [title, names.flatMap((name) => subcommand(program, name) ?? [])] as const,
);

const rowOf = (option: Option): OptionRow => ({
  name: code(option.long ?? option.flags),
  cells: [code(option.flags), escaped(help.optionDescription(option))],
});

const linkTo = (command: Command): string => `#${nameOf(command).replaceAll(' ', '-')}`;

const specFlags = fieldsOfSpec.flatMap(([, field]) => field.flags);
const isOfSpec = ({ flags, description }: Option): boolean =>
  specFlags.some(({ flag, help }) => flag === flags && description.startsWith(help));

const ownOptions = (command: Command): Option[] =>
  help.visibleOptions(command).filter((option) => !isGlobalOption(option));

/** Refers to the page of the spec, which describes these options. */
function specOptionsOf(command: Command): string[] {
  const names = ownOptions(command)
    .filter(isOfSpec)
    .map(({ long }) => code(long!));
  if (names.length === 0) return [];
  return names.length >= specFlags.filter(({ onlyChanges }) => !onlyChanges).length
    ? ['It has an option for each [field of the spec](spec.md), except for `users`.']
    : [`[Fields of the spec](spec.md): ${names.join(', ')}.`];
}

/** The section of each command, and the options that many of them share. */
function describe(commands: readonly Command[]) {
  const { common, ofCommands } = describeOnce(
    commands.map((command) => ({
      link: `[${code(nameOf(command))}](${linkTo(command)})`,
      rows: ownOptions(command)
        .filter((option) => !isOfSpec(option))
        .map(rowOf),
    })),
  );
  const sectionOf = (command: Command): string =>
    [
      `### ${nameOf(command)}`,
      sentence(command.description()).replace(/^Etcd/, 'etcd'),
      ...(command.registeredArguments.length > 0 ? [`Usage: ${code(usageOf(command))}`] : []),
      ...command.registeredArguments
        .filter(({ description }) => description !== '')
        .map((argument) => `- ${code(argument.name())}: ${escaped(argument.description)}`),
      ...specOptionsOf(command),
      ...ofCommands[commands.indexOf(command)]!,
    ].join('\n\n');
  return { common, sectionOf };
}

const faults = childrenOf(subcommand(program, 'chaos')!);
const withoutFaults = (commands: readonly Command[]): Command[] =>
  commands.flatMap(allCommands).filter((command) => !faults.includes(command));

export function commandsPage(): string {
  const { common, sectionOf } = describe(groups.flatMap(([, commands]) => withoutFaults(commands)));
  return `${generatedFrom('cli/commands')}

# Command reference

This page lists the commands of \`nanny\` with their options. For examples, add \`--help\` to a command. The [CLI page](cli.md) has
an index, and [Fault injection](../development/chaos.md) has the subcommands of \`nanny chaos\`.

## Global options

${optionTable(help.visibleOptions(program).map(rowOf))}

## Common options

The section of each command says which of these options it takes.

${optionTable(common)}

${groups.flatMap(([title, commands]) => [`## ${title}`, ...withoutFaults(commands).map(sectionOf)]).join('\n\n')}
`;
}

export const chaosPage = (): string => `${generatedFrom('cli/commands')}

# Fault injection

These commands work only against a [local cloud](../guides/local-cloud.md#inject-faults). For examples, add \`--help\` to a command.

## Commands

${faults.map(describe(faults).sectionOf).join('\n\n')}
`;

/** The subcommands of these are many, and for the local cloud only. */
const collapsed = ['local', 'chaos'];

function indexOf(commands: readonly Command[]): string {
  const listed = commands.flatMap((command) =>
    collapsed.includes(command.name()) || command.commands.length === 0 ? [command] : childrenOf(command),
  );
  return listed.map((command) => `[${code(usageOf(command))}](commands.md${linkTo(command)})`).join(', ');
}

/** Only the index of this page is generated. */
export const cliPage = (): string =>
  fillPage(readFileSync(new URL('../../docs/reference/cli.md', import.meta.url), 'utf8'), {
    commands: groups.map(([title, commands]) => `- **${title}:** ${indexOf(commands)}`).join('\n'),
  });
