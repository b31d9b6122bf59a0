import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createCli } from '../cli/commands/program.ts';
import type { World } from '../cli/system/world.ts';
import { commandOf } from '../cli/terminal/arguments.ts';

const root = new URL('..', import.meta.url).pathname;
const pages = [
  'README.md',
  'CONTRIBUTING.md',
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).map((file) => `docs/${file}`),
].filter((file) => file.endsWith('.md'));
const { program } = await createCli({ output: {} } as World);
/** For example, `nanny backup <tenant>` is short for `nanny backup create <tenant>`. */
const defaultSubcommands: Readonly<Record<string, string>> = { backup: 'create', migrate: 'cutover' };

/** The project's own commands in code blocks and code spans, cut off before a comment, a ` -- ` or an `&&`. */
const commandsIn = (text: string): string[] => {
  const blocks = [...text.matchAll(/^ *```.*?\n(.*?)^ *```/gms)].flatMap(([, block = '']) =>
    block.split('\n'),
  );
  const spans = [...text.replaceAll(/^ *```.*?\n.*?^ *```/gms, '').matchAll(/`([^`\n]+)`/g)].map(
    ([, span = '']) => span,
  );
  return [...blocks, ...spans.filter((span) => /^nanny /.test(span))].flatMap((line) => {
    const [, inBlock, first] = /(?:\$\(|[$&|] |=\S+ )nanny ([a-z].*)|^ *nanny ([a-z].*)/.exec(line) ?? [];
    const said = inBlock ?? first;
    return said === undefined
      ? []
      : [
          said
            .replaceAll('\\|', '|')
            .split(/ +#| -- | &&|\)| > /)[0]!
            .trim(),
        ];
  });
};

/** Whether nanny lacks the command or one of its options. */
function isWrong(command: string): boolean {
  const words = command.split(/[\s[\]]+/).map((word) => word.split('|')[0]!);
  const { command: found, next } = commandOf(
    words.filter((word) => !word.startsWith('-')),
    program,
  );
  const implied = found.commands.find((sub) => sub.name() === defaultSubcommands[found.name()]);
  const { options } = implied ?? found;
  const isUnknown = found.commands.length > 0 && implied === undefined && /^[a-z]/.test(next ?? '');
  const flags = words.flatMap((word) => /^--[a-z][a-z0-9-]*/.exec(word) ?? []);
  const known = ['--help', ...options.map(({ long }) => long)];
  return isUnknown || flags.some((flag) => !known.includes(flag));
}

it('messages suggest only commands and options that nanny has', () => {
  const suggested = globSync('{cli,client,console,contracts/api,lambdas,lib,local}/**/*.{ts,tsx}', {
    cwd: root,
  })
    .flatMap((file) => readFileSync(join(root, file), 'utf8').split('\n'))
    .filter((line) => !/^\s*(\/\/|\/?\*)/.test(line))
    .flatMap((line) => [
      ...line.replaceAll(/\$\{[^{}]*\}/g, 'X').matchAll(/(?:: |[("`]|[Rr]un )nanny ([a-z][^"`'(),;]*)/g),
    ])
    .map(([, command]) => command!.split(/\.(?: |$)| -- | &&|\\n/)[0]!.trim());
  expect(suggested.length).toBeGreaterThan(300);
  expect(suggested.filter(isWrong)).toEqual([]);
});

describe('the documentation', () => {
  it.each(pages)('%s uses only commands and options that nanny has', (page) => {
    expect(commandsIn(readFileSync(join(root, page), 'utf8')).filter(isWrong)).toEqual([]);
  });

  it('has every command on the page of the CLI', () => {
    const listed = program
      .createHelp()
      .visibleCommands(program)
      .map((command) => command.name());
    const page = readFileSync(join(root, 'docs/reference/cli.md'), 'utf8');
    expect(listed.length).toBeGreaterThan(30);
    expect(listed.filter((name) => name !== 'help' && !page.includes(`\`nanny ${name}`))).toEqual([]);
  });
});
