import { type Command, Option } from 'commander';
import { readFields } from '../../contracts/api/values/fields.ts';
import { isWord } from '../../contracts/api/values/spec-values.ts';
import { defaultOf, type FieldName, fieldsOfSpec } from '../../contracts/spec/spec.ts';
import { type AnyField, type Change, type Flag, type Form, units } from '../../contracts/spec/spec-field.ts';
import { label } from './labels.ts';
import {
  autoCompaction,
  ceiling,
  dnsNames,
  duration,
  type ExplainingParser,
  fileNames,
  gibibytes,
  hours,
  kibibytes,
  mebibytes,
  minutes,
  sizeRange,
  wholeNumber,
  window,
} from './values.ts';

/** Commands whose options are fields of the spec: `create` and `update` have all, the others those that they change. */
export type SpecCommand = 'create' | Exclude<Change, 'patch'>;

interface Parser {
  /** @param before the previous value of a repeated option */
  (text: string, before?: unknown): unknown;
  readonly explain?: ExplainingParser<never>['explain'];
}

const parsers: Readonly<Record<Exclude<Form, 'yes' | 'text'>, Parser>> = {
  count: wholeNumber,
  seconds: duration,
  minutes,
  hours,
  KiB: kibibytes,
  MiB: mebibytes,
  GiB: gibibytes,
  ceiling,
  compaction: autoCompaction,
  window,
  sizes: sizeRange,
  names: dnsNames,
  files: fileNames,
  labels: label,
};

interface SpecOption {
  readonly name: FieldName;
  readonly flag: Flag;
  readonly option: Option;
}

const optionsOf = (command: SpecCommand): readonly SpecOption[] =>
  fieldsOfSpec.flatMap(([name, field]) =>
    command === 'create' || command === 'update' || field.change === command
      ? field.flags
          .filter(({ onlyChanges }) => command !== 'create' || !onlyChanges)
          .map((flag) => ({ name, flag, option: optionOf(command, name, field, flag) }))
      : [],
  );

function optionOf(command: SpecCommand, name: FieldName, field: AnyField, flag: Flag): Option {
  const option = new Option(
    flag.flag,
    flag.help + (command === 'create' ? defaultText(name, field, flag) : ''),
  );
  const { form, none } = flag;
  if (form === 'yes' || form === 'text') return option;
  const parse = parsers[form];
  const { explain } = parse;
  // The word stays until `specOf`, because commander knows no null.
  const clears = (text: string): boolean => none !== undefined && isWord(text, none);
  const read = (text: string, before?: unknown) => (clears(text) ? none : parse(text, before));
  // `explain` shows the user how the text was understood, before anything happens.
  return option.argParser(
    explain
      ? Object.assign(read, {
          explain: (text: string, value: never) => (clears(text) ? undefined : explain(text, value)),
        })
      : read,
  );
}

function defaultText(name: FieldName, { defaultText: text }: AnyField, { form, part }: Flag): string {
  const whole = defaultOf(name);
  const value = part === undefined ? whole : (whole as Readonly<Record<string, unknown>>)[part];
  if (form === 'yes') return '';
  return ` (default: ${text ?? `${value}${units[form] ?? ''}`})`;
}

/** Adds the options that the command has for fields of the spec. */
export const withSpecOptions = (command: Command, name: SpecCommand): Command =>
  optionsOf(name).reduce((built, { option }) => built.addOption(option), command);

/** The options that were given, as the API takes them; undefined when none was. */
export function specOf(name: SpecCommand, options: object): Record<string, unknown> | undefined {
  const spec: Record<string, unknown> = {};
  for (const { name: field, flag, option } of optionsOf(name)) {
    const given = (options as Readonly<Record<string, unknown>>)[option.attributeName()];
    if (given === undefined) continue;
    const value = given === flag.none ? null : given;
    spec[field] =
      flag.part === undefined ? value : { ...(spec[field] as object | undefined), [flag.part]: value };
  }
  // Options without a parser, such as --version, are read as in a file.
  return Object.keys(spec).length === 0 ? undefined : (readFields(spec).value as typeof spec);
}

/** Such as `--size, --storage or --quota`, for the message of a command that was given no option. */
export function namesOfOptions(name: SpecCommand): string {
  const flags = optionsOf(name).map(({ option }) => option.long);
  return `${flags.slice(0, -1).join(', ')} or ${flags.at(-1)}`;
}

/** The name of each option, and the path of its field in the spec. */
export const specFlags = optionsOf('create').map(({ name, flag: { part }, option }) => ({
  name: option.name(),
  path: part === undefined ? name : `${name}.${part}`,
}));
