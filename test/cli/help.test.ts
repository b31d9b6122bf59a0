import { afterAll, beforeAll, expect, test } from 'vitest';
import { allCommands, commandPath } from '../../cli/terminal/arguments.ts';
import { type CliWorld, commandTree, createCliWorld } from './world.ts';

let world: CliWorld;
const pages = new Map<string, string>();
const program = commandTree();
const visibleIn = (command: typeof program) =>
  command
    .createHelp()
    .visibleCommands(command)
    .filter((inner) => command.commands.includes(inner));

beforeAll(async () => {
  world = await createCliWorld();
  for (const path of allCommands(program).map(commandPath)) {
    const { code, out } = await world.run([...path, '--help']);
    expect([code, out]).toEqual([0, expect.stringContaining(`Usage: ${['nanny', ...path].join(' ')}`)]);
    pages.set(path.join(' '), out);
  }
});
afterAll(() => world.close());

test('every help page fits 80 columns', () => {
  expect(pages.size).toBeGreaterThan(80);
  expect([...pages.values()].flatMap((page) => page.split('\n')).filter((line) => line.length > 80)).toEqual(
    [],
  );
});

test('nanny --help lists every command once, in titled groups', () => {
  const page = pages.get('')!;
  const listed = [...page.matchAll(/^ {2}([a-z][a-z-]+) {2}/gm)].map(([, name]) => name);
  expect(listed.sort()).toEqual([...visibleIn(program).map((command) => command.name()), 'help'].sort());
  expect(page).toMatch(/^Tenants:\n {2}create /m);
});

test('the global options are listed only by nanny --help', () => {
  expect([...pages].filter(([, page]) => /^ {2}--region /m.test(page)).map(([path]) => path)).toEqual(['']);
});

test('every command has examples', () => {
  const leaves = (command: typeof program): (typeof program)[] =>
    command.commands.length === 0 ? [command] : visibleIn(command).flatMap(leaves);
  const paths = leaves(program).map((command) => commandPath(command).join(' '));
  expect(paths.filter((path) => !/Examples:\n {2}\$ nanny/.test(pages.get(path)!))).toEqual([]);
});

test('help shows durations as they are typed', () => {
  expect(pages.get('create')).toContain('(default: 15m)');
  expect([...pages].filter(([, page]) => /<time> .*\(default: \d+\)/.test(page))).toEqual([]);
});

test.each([
  [['--state', '/tmp/x', 'create', 'acme', '--colour'], 'See: nanny create --help'],
  [['cert', '--state', '/tmp/x', 'issue'], 'See: nanny cert issue --help'],
  [['verify', 'acme'], 'Did you mean: nanny backup verify acme'],
  [['upgrde', 'acme'], 'Did you mean: nanny upgrade acme'],
  [['backup', 'lsit', 'acme'], 'Did you mean: nanny backup list acme'],
])('the usage error of %j points to the right command', async (argv, hint) => {
  expect(await world.run(argv)).toMatchObject({ code: 2, err: expect.stringContaining(hint) });
});
