/**
 * Makes two files in this folder. `schemas-<release>.json.gz` has the JSON Schemas of all that the release stores, and is kept
 * for good. `interface-<release>.json.gz` has its commands and the types of its client, and replaces that of the release before.
 * It needs a checkout of the release (see `make.ts`): `node test/released/make-interface.ts ../released 0.8`
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { allCommands, commandPath } from '../../cli/terminal/arguments.ts';
import { surfaceOf } from './cli-surface.ts';

const [folder, release] = process.argv.slice(2);
if (!folder || !release) throw new Error('Give the folder of the checkout and the name of its release.');
const load = (file: string) => import(resolve(folder, file));

const { commandTree } = await load('test/cli/world.ts');
const commands = Object.fromEntries(
  allCommands(commandTree()).map((command) => [commandPath(command).join(' '), surfaceOf(command)]),
);

const z = await load('node_modules/zod/index.js');
const { formats } = await load('test/released/formats.ts');
const schemas: Record<string, unknown> = {};
for (const [name, { file }] of Object.entries<{ file: string }>(formats))
  schemas[name] = z.toJSONSchema((await load(file))[name], { io: 'input', unrepresentable: 'any' });

const write = (name: string, content: unknown): void =>
  writeFileSync(join(import.meta.dirname, `${name}-${release}.json.gz`), gzipSync(JSON.stringify(content)));
write('schemas', schemas);
write('interface', { commands, calls: readFileSync(resolve(folder, 'client/generated/calls.ts'), 'utf8') });
