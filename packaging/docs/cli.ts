import { readFileSync } from 'node:fs';
import type { Command, Option } from 'commander';
import { createCli } from '../../cli/commands/program.ts';
import type { World } from '../../cli/system/world.ts';
import { allCommands, commandPath, subcommand } from '../../cli/terminal/arguments.ts';
import { isGlobalOption } from '../../cli/terminal/context.ts';
import { commandGroups } from '../../cli/terminal/help.ts';
import { code, fillPage, generatedFrom, table } from './markdown.ts';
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

const everyCommand = groups.flatMap(([, commands]) => commands.flatMap(allCommands));
const options = describeOnce(
  everyCommand.map((command) => ({
    link: `[${code(nameOf(command))}](${linkTo(command)})`,
    rows: help
      .visibleOptions(command)
      .filter((option) => !isGlobalOption(option))
      .map(rowOf),
  })),
);

/** The notes and examples at the end of a command's help. */
function notesOf(command: Command): string[] {
  let text = '';
  // Commander has no getter for the text of addHelpText(). It writes the text when it receives this event.
  (command as unknown as NodeJS.EventEmitter).emit('afterHelp', {
    command,
    error: false,
    write: (part: string) => {
      text += part;
    },
  });
  return text
    .split(/\n{2,}/)
    .filter((block) => block.trim() !== '')
    .map((block) =>
      /^ {2}/m.test(block)
        ? `\`\`\`\n${block
            .trim()
            .replace(/^Examples:\n/, '')
            .replaceAll(/^ {2}/gm, '')}\n\`\`\``
        : escaped(block.trim()).replaceAll(/\bdocs\/([\w/-]+\.md(?:#[\w-]+)?)/g, '[$&](../$1)'),
    );
}

function sectionsOf(command: Command): string[] {
  const described = command.registeredArguments.filter(({ description }) => description !== '');
  return [
    `### ${nameOf(command)}`,
    sentence(command.description()).replace(/^Etcd/, 'etcd'),
    ...(command.registeredArguments.length > 0 ? [`Usage: ${code(usageOf(command))}`] : []),
    ...described.map((argument) => `- ${code(argument.name())}: ${escaped(argument.description)}`),
    ...options.ofCommands[everyCommand.indexOf(command)]!,
    ...notesOf(command),
  ];
}

export const commandsPage = (): string => `${generatedFrom('cli/commands')}

# Command reference

This page lists every command of \`nanny\` with its options and examples. The [CLI page](cli.md) has
an index, and explains input formats, output formats and how to select a deployment.

## Global options

${optionTable(help.visibleOptions(program).map(rowOf))}

## Common options

Many commands take these options. The section of each command says which of them it takes.

${optionTable(options.common)}

${groups.flatMap(([title, commands]) => [`## ${title}`, ...commands.flatMap(allCommands).flatMap(sectionsOf)]).join('\n\n')}
`;

/** The subcommands of these are many, and for the local cloud only. */
const collapsed = ['local', 'chaos'];

function indexOf(commands: readonly Command[]): string {
  const listed = commands.flatMap((command) =>
    collapsed.includes(command.name()) || command.commands.length === 0 ? [command] : childrenOf(command),
  );
  return table(
    ['Command', 'Description'],
    listed.map((command) => [
      `[${code(usageOf(command))}](commands.md${linkTo(command)})`,
      escaped(command.description()),
    ]),
  );
}

/** Only the index of this page is generated. */
export const cliPage = (): string =>
  fillPage(readFileSync(new URL('../../docs/reference/cli.md', import.meta.url), 'utf8'), {
    commands: groups.map(([title, commands]) => `### ${title}\n\n${indexOf(commands)}`).join('\n\n'),
  });
