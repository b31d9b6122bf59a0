// @module-tag exhaustive

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { commandOf, withDefaultSubcommand } from '../../cli/terminal/arguments.ts';
import { commandTree, createWorldWithTenant } from '../cli/world.ts';
import { runScenario, type ScenarioResult, withoutJson } from './cli-scenarios.ts';
import { type CommandSurface, surfaceOf } from './cli-surface.ts';
import { fixture } from './fixture.ts';

const released = JSON.parse(readFileSync(new URL('cli.json', import.meta.url), 'utf8')) as {
  commands: Record<string, CommandSurface>;
  results: Record<string, ScenarioResult>;
};
const paths = Object.keys(released.commands);

test.each([
  ['0.1', released.commands],
  ['0.4', fixture('interface-c362e332').commands],
  ['0.5', fixture('interface-dfcbcba2').commands],
  ['0.6', fixture('interface-d9c5e007').commands],
  ['0.7', fixture('interface-0.7').commands],
])(
  'every command of release %s still has its arguments, options, choices and defaults',
  (release, commands) => {
    const program = commandTree();
    for (const [path, before] of Object.entries<CommandSurface>(commands)) {
      const words = path.split(' ').filter(Boolean);
      // In release 0.1, `backup` took the tenant as its argument.
      const isBackupCreate = release === '0.1' && path === 'backup';
      const line = [...words, ...before.arguments.map(() => 'acme')];
      const { command } = commandOf(withDefaultSubcommand(line, program), program);
      const now = surfaceOf(command);
      expect(command.name(), path).toBe(isBackupCreate ? 'create' : (words.at(-1) ?? 'nanny'));
      expect.soft(now.arguments, path).toEqual(before.arguments);
      // An option may gain choices, or a short form.
      const offered = now.options.flatMap((option) => [option, option.replace(/^-\w (?=--)/, '')]);
      const lost = before.options.filter((option) => !offered.some((other) => covers(other, option)));
      expect.soft(lost, path).toEqual([]);
    }
  },
);

describe('the CLI of release 0.1.0', () => {
  test('has a recorded result for every command that prints JSON', () => {
    const lines = Object.keys(released.results).map((scenario) => `${scenario.split(' && ').at(-1)} `);
    const leaves = paths.filter(
      (path) => path !== '' && !paths.some((other) => other.startsWith(`${path} `)),
    );
    expect(leaves.filter((path) => !lines.some((line) => line.startsWith(`${path} `))).sort()).toEqual(
      withoutJson,
    );
  });

  test.each(Object.entries(released.results))(
    'nanny %s keeps its exit code, requests and JSON fields',
    async (scenario, before) => {
      const world = await createWorldWithTenant();
      const now = await runScenario(world, scenario).finally(() => world.close());
      // The condition changes nothing unless another caller takes the name at the same moment.
      const writes = now.writes.map((request) => request.replace('?ifAbsent=true', ''));
      expect([now.exitCode, writes]).toEqual([before.exitCode, before.writes]);
      expect(before.shape.filter((field) => !now.shape.includes(field))).toEqual([]);
    },
  );
});

function covers(now: string, before: string): boolean {
  const [nowParts, beforeParts] = [now.split(' '), before.split(' ')];
  return (
    nowParts.length === beforeParts.length &&
    beforeParts.every((part, index) =>
      part.split('|').every((choice) => nowParts[index]!.split('|').includes(choice)),
    )
  );
}
