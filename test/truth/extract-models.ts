/**
 * `node test/truth/extract-models.ts <clone of github.com/aws/api-models-aws>`: writes test/truth/models/<service>.json, what AWS's own models say
 * of the operations that the local cloud has.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import type { Model, Shape } from './check-shape.ts';
import { modelledServices } from './modelled-services.ts';

// biome-ignore lint/suspicious/noExplicitAny: Smithy's JSON
type Json = any;

const [repository] = process.argv.slice(2);
if (repository === undefined) throw new Error('Name the clone of github.com/aws/api-models-aws.');
const git = (...args: string[]): string =>
  execFileSync('git', ['-C', repository, ...args], { encoding: 'utf8', maxBuffer: 1 << 28 });
const commit = git('rev-parse', 'HEAD').trim();
const files = git('ls-tree', '-r', '--name-only', 'HEAD').split('\n');

const constraintsOf = (traits: Json = {}): Partial<Shape> => ({
  ...(traits['smithy.api#length'] && { length: traits['smithy.api#length'] }),
  ...(traits['smithy.api#range'] && { range: traits['smithy.api#range'] }),
  ...(traits['smithy.api#pattern'] && { pattern: traits['smithy.api#pattern'] }),
});

function shapeOf({ type, members = {}, member, key, value, traits }: Json): Shape {
  if (type === 'enum') {
    const values = Object.values(members).map((one: Json) => one.traits['smithy.api#enumValue']);
    return { type, values };
  }
  const fields = Object.entries<Json>(members).map(([name, of]) => [
    name,
    {
      target: of.target,
      ...(of.traits?.['smithy.api#required'] && { required: true }),
      ...constraintsOf(of.traits),
    },
  ]);
  return {
    type,
    ...(fields.length > 0 && { members: Object.fromEntries(fields) }),
    ...(member && { member: member.target }),
    ...(key && { key: key.target, value: value.target }),
    ...constraintsOf(traits),
  };
}

mkdirSync(new URL('models/', import.meta.url), { recursive: true });
for (const { name, folder, operations } of modelledServices) {
  const file = files.find((each) => each.startsWith(`models/${folder}/service/`) && each.endsWith('.json'));
  if (file === undefined) throw new Error(`${repository} has no model of ${folder}.`);
  const all = JSON.parse(git('show', `HEAD:${file}`)).shapes as Record<string, Json>;
  const shapes: Record<string, Shape> = {};
  const take = (id: string): void => {
    if (shapes[id] !== undefined || all[id] === undefined) return;
    const shape = shapeOf(all[id]);
    shapes[id] = shape;
    const next = [
      shape.member,
      shape.key,
      shape.value,
      ...Object.values(shape.members ?? {}).map(({ target }) => target),
    ];
    for (const target of next) if (target !== undefined) take(target);
  };
  const model: Model = { source: `github.com/aws/api-models-aws ${commit} ${file}`, operations: {}, shapes };
  for (const operation of operations) {
    const found = Object.entries(all).find(
      ([id, { type }]) => type === 'operation' && id.endsWith(`#${operation}`),
    );
    if (found === undefined) throw new Error(`${file} has no operation ${operation}.`);
    const { input, output } = found[1];
    for (const target of [input.target, output.target]) take(target);
    model.operations[operation] = { input: input.target, output: output.target };
  }
  writeFileSync(new URL(`models/${name}.json`, import.meta.url), `${JSON.stringify(model)}\n`);
}
