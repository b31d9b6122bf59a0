import { resolve, sep } from 'node:path';
import type { Command } from 'commander';
import type { FieldProblem } from '../../contracts/lib/errors.ts';
import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import { tenantIdSchema } from '../../contracts/spec/names.ts';
import {
  listsProblem,
  listsSetting,
  statesRuleOf,
  withoutRuleFlag,
} from '../../contracts/wire/released-texts.ts';
import { specFlags } from '../options/spec-options.ts';
import type { CliError } from '../system/errors.ts';
import { inTypedUnit } from './limits.ts';
import { dashed, shownOption, shownValue, type TypedOption, typedOptions } from './typed.ts';

/** Options and arguments that are not named after the field of the request that they set. */
const otherNames: Readonly<Record<string, readonly string[]>> = {
  tenantId: ['tenant', 'tenants', 'from-tenant', 'into', 'events-from'],
  bucket: ['from'],
  id: ['loss'],
  seconds: ['keep'],
  labelChanges: ['changes', 'label'],
};

/** Refusals of the API that name no field, by their subject or else their code, and the options that they are about. */
const optionsOfRefusals = new Map([
  ['period', ['since', 'until', 'month']],
  ['restore-point', ['to', 'from', 'since', 'revision', 'at']],
  ['source-point', ['to']],
  ['source-bucket', ['from']],
  ['version-refused', ['version']],
  ['question-changed', ['question']],
  ['other-tenant', ['if-id']],
]);

/** The message of an error, with the options and values that the user typed in place of the API's fields. */
export function inUsersWords(
  error: CliError,
  argv: readonly string[],
  command: Command,
  cwd: string,
): string {
  const { message, problems } = error;
  const typed = typedOptions(argv, command).filter((each, _, all) => isInEffect(each, all, command));
  const [first] = problems;
  if (first !== undefined && listsProblem(message, first)) {
    const sentences = problems.map((problem) => sentenceFor(problem, typed, command));
    if (sentences.every((sentence) => sentence === undefined)) return message;
    const all = problems.map(({ field, message }, at) => sentences[at] ?? `${field} ${message}.`);
    return [...new Set(all)].join(' ');
  }
  const causes = typed.filter((each) => !isNamed(each, message) && isCause(each, error, command, cwd));
  const [only] = causes;
  if (only === undefined) return message;
  const isSubject =
    causes.length === 1 && [`${only.text} `, `"${only.text}" `].some((start) => message.startsWith(start));
  return isSubject
    ? `${only.flag} ${message}`
    : `${causes.map(shownOption).join(' ')}: ${withoutRuleFlag(message, only.option.long)}`;
}

/** Unless an option collects its values, the last one counts. */
const isInEffect = (typed: TypedOption, all: readonly TypedOption[], command: Command): boolean =>
  typeof command.getOptionValue(typed.option.attributeName()) === 'object' ||
  typed === all.findLast(({ option }) => option === typed.option);

const isNamed = ({ flag, text }: TypedOption, message: string): boolean =>
  [`${flag} ${text}`, `${flag} "${text}"`, `${flag} '${text}'`].some((words) => message.includes(words));

/** An error is about an option if it names the option's field, states its rule, or cites its value or file. */
function isCause({ option, text }: TypedOption, error: CliError, command: Command, cwd: string): boolean {
  const { message, code, problems } = error;
  const refused = optionsOfRefusals.get(error.subject ?? code) ?? [];
  const names = [...refused, ...error.about];
  if (problems.some(({ field }) => setsField({ option, text }, field))) return true;
  if (names.includes(option.name()) || statesRuleOf(message, option.long)) return true;
  if (error.about.length + problems.length > 0 || command.args.includes(text)) return false;
  if (message.startsWith(`${text} `))
    return typeof command.getOptionValue(option.attributeName()) !== 'number';
  if (option.name() === 'context' && text.includes('=')) return listsSetting(message, text.split('=')[0]!);
  if (message.includes(`"${text}"`)) return code === 'wrong-use' || code === 'not-found';
  if (!/<(file|dir|path)>/.test(option.flags)) return false;
  const path = resolve(cwd, text);
  return [' ', "'", ':', sep].some((next) => message.includes(path + next));
}

const isWithin = (field: string, parent: string): boolean => `${field}.`.startsWith(`${parent}.`);

/** The names that an option or an argument for this field may have: `ttl` for ttlSeconds. */
function namesFor(field: string): readonly string[] {
  const ofSpec = specFlags.find(({ path }) => isWithin(field, `spec.${path}`));
  if (ofSpec) return [ofSpec.name];
  const [head = ''] = field.split('.');
  const others = Object.hasOwn(otherNames, head) ? otherNames[head]! : [];
  return [dashed(head), dashed(head.replace(/(Seconds|Days|Ms|[MG]iB|Id|Name)$/, '')), ...others];
}

/** A command may name several tenants, each of which is the tenantId of some request. */
const mayBeRefused = (text: string, field: string): boolean =>
  field !== 'tenantId' || !tenantIdSchema.safeParse(text).success;

const setsField = ({ option, text }: Omit<TypedOption, 'flag'>, field: string): boolean =>
  namesFor(field).includes(option.name()) && mayBeRefused(text, field);

function sentenceFor(
  { field, message }: FieldProblem,
  typed: readonly TypedOption[],
  command: Command,
): string | undefined {
  const names = namesFor(field);
  const reason = withoutFullStop(withOptionNames(message, command));
  const all = typed.filter((each) => setsField(each, field));
  // Of several labels, the field names the key of the invalid one.
  const keyed = all.filter(({ text }) => field.endsWith(`.${text.split('=')[0]}`));
  const given = keyed.length > 0 ? keyed : all;
  const last = given.at(-1);
  if (last) return `${given.map(shownOption).join(' ')}: ${inTypedUnit(reason, field, last.text)}.`;
  const at = command.registeredArguments.findIndex((argument) => names.includes(argument.name()));
  const values: string[] = [command.processedArgs[at] ?? []]
    .flat()
    .filter((text) => mayBeRefused(text, field));
  if (values.length > 0)
    return `Invalid ${command.registeredArguments[at]!.name()} ${values.map(shownValue).join(' ')}: ${reason}.`;
  // The field has its default or its present value, which conflicts with another option.
  const omitted = command.options.find((option) => names.includes(option.name()));
  if (omitted === undefined || !field.startsWith('spec.')) return undefined;
  const others = typed.filter(({ option }) => reason.split(/\W+/).includes(option.name()));
  return `${others.length > 0 ? `${others.map(shownOption).join(' ')}: ` : ''}${omitted.long} ${reason}.`;
}

/** Replaces the fields that a message recommends, as in `lower quotaMiB` and `requires "into"`. */
const withOptionNames = (message: string, { options }: Command): string =>
  message.replaceAll(/"(\w+)"|\b[a-z]+[A-Z]\w+\b/g, (word, field: string = word) => {
    const names = [...namesFor(`spec.${field}`), ...namesFor(field)];
    return options.find((option) => names.includes(option.name()))?.long ?? word;
  });
