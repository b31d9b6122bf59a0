/** Words the errors of the API for a form: with the labels of its inputs in place of the fields of the request. */
import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import { listsProblem } from '../../contracts/wire/released-texts.ts';
import type { Field } from './fields.ts';
import { settings } from './settings.ts';
import type { ErrorBody } from './wire.ts';

export type Labelled = Pick<Field, 'name' | 'label' | 'sentAs'> & {
  /** The CLI's option, if it is not named like the input. */
  readonly flag?: string;
};
type Problem = NonNullable<ErrorBody['problems']>[number];

/** The input that sets the field with this path, such as `spec.backup.drillHours` or `users.app.write.0`. */
function inputOf<F extends Labelled>(path: string, fields: readonly F[]): F | undefined {
  const parts = path.split('.');
  // Below `spec`, a later part may be the user's own word, such as the key of a label.
  const ordered = parts[0] === 'spec' ? parts : parts.toReversed();
  return ordered.flatMap((part) => fields.filter(({ name, sentAs = name }) => sentAs === part))[0];
}

/** A whole command, a quotation, or an option with the value or the API's name for it that may follow. */
const optionPattern =
  /\b(?:nanny|kubectl|helm|etcdctl|aws|cdk) .*?(?=[.,;] |$)|"[^"]*"|(?<![\w/-])--([a-z][a-z-]*)(?: \("\w+"[^)]*\)| ("[^"]*"))?/gm;

/** Replaces the CLI's options with the inputs that stand for them. A command stays as it is, so that it can be run. */
export const withoutOptions = (message: string, fields: readonly Labelled[] = []): string =>
  message.replaceAll(optionPattern, (text, option?: string, value?: string) => {
    if (option === undefined) return text;
    const camelCase = option.replaceAll(/-(.)/g, (_, letter) => letter.toUpperCase());
    const input = fields.find(({ name, flag }) => name === camelCase || flag === `--${option}`);
    if (input === undefined) return `the CLI's option --${option}${value ? ` ${value}` : ''}`;
    return `${value ? `${value} in ` : ''}"${input.label}"`;
  });

/** Replaces the fields that a message mentions, as in `lower quotaMiB`. A setting may belong to another form. */
const withLabels = (message: string, fields: readonly Labelled[]): string =>
  withoutOptions(message, [...fields, ...settings]).replaceAll(
    /(?<![\w"/-])(spec(\.\w+)+|[a-z]+[A-Z]\w+)/g,
    (path) => {
      const input = inputOf(path, [...fields, ...settings]);
      return input ? `"${input.label}"` : path;
    },
  );

function sentenceFor({ field, message }: Problem, fields: readonly Labelled[]): string {
  const input = inputOf(field, [...fields, ...settings]);
  const [, key] = /^spec\.labels\.(.+)/.exec(field) ?? [];
  const subject = key ? `The label "${key}"` : input ? `"${input.label}"` : 'The request';
  return `${subject} ${withoutFullStop(withLabels(message, fields))}.`;
}

/** What the API says about one input of a form. */
export function problemAt(input: Labelled, fields: readonly Labelled[], problems: readonly Problem[]) {
  const problem = problems.find(({ field }) => inputOf(field, fields) === input);
  return problem && withLabels(problem.message, fields);
}

export function inFormWords({ message, problems = [] }: ErrorBody, fields: readonly Labelled[]): string {
  const [first] = problems;
  if (first === undefined || !listsProblem(message, first)) return withLabels(message, fields);
  return [...new Set(problems.map((problem) => sentenceFor(problem, fields)))].join(' ');
}
