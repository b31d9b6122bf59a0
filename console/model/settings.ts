import { readFields } from '../../contracts/api/values/fields.ts';
import type { FieldName } from '../../contracts/spec/spec.ts';
import { type Dialog, units } from '../../contracts/spec/spec-field.ts';
import type { Field } from './fields.ts';
import generated from './generated/settings.json' with { type: 'json' };
import { forms } from './setting-forms.ts';
import type { TenantDocument } from './types.ts';

type Spec = TenantDocument['spec'];

/** The input for a field of the spec, or for one part of a field. `npm run docs` generates the list from the spec. */
export interface Setting extends Pick<Field, 'name' | 'label' | 'hint' | 'options'> {
  readonly field: FieldName;
  readonly part?: string;
  readonly dialog: Dialog;
  /** The CLI's option. */
  readonly flag: string;
  readonly form: keyof typeof forms;
  /** The word that clears the field. */
  readonly none?: string;
}

export const settings = generated.settings as readonly Setting[];

/** The API's defaults for a new tenant. The deployment chooses the version. */
export const defaults = generated.defaults as Omit<Spec, 'version'>;

export const settingsIn = (dialog: Dialog): Setting[] => settings.filter((each) => each.dialog === dialog);

export const settingFor = (field: FieldName): Setting => settings.find((each) => each.field === field)!;

/** The setting's value in the spec, as a user would type it. */
export function textOf({ field, part, form, none = '' }: Setting, spec: Partial<Spec>): string {
  const whole: unknown = spec[field];
  const value = part === undefined ? whole : (whole as Readonly<Record<string, unknown>> | undefined)?.[part];
  return value === undefined ? none : forms[form].write(value as never);
}

/** Reads the text as the API would. Unclear text stays as it is. */
function read({ field, part }: Setting, text: string): { value: unknown; problem?: string } {
  const { readings, problems } = readFields({ [part ?? field]: text });
  return {
    value: readings[0] ? readings[0].value : text,
    ...(problems[0] && { problem: `It ${problems[0].message}.` }),
  };
}

export const fieldsOf = (shown: readonly Setting[], spec: Spec): Field[] =>
  shown.map((setting) => {
    const { name, label, hint, form, options, none } = setting;
    const text = textOf(setting, spec);
    return {
      name,
      label,
      kind: options ? 'choice' : forms[form].kind,
      ...(options && { options }),
      ...(hint && { hint }),
      ...(name === 'size' && { members: spec.members }),
      check: (typed) => (typed === '' ? undefined : read(setting, typed).problem),
      ...(none === undefined ? { isRequired: true } : { placeholder: none }),
      value: text === none ? '' : text,
    };
  });

function wordsOf({ flag, form }: Setting, text: string, value: unknown): string[] {
  if (form === 'yes') return [text === 'true' ? flag : flag.replace('--', '--no-')];
  // The form replaces all labels, and the option alone would add to them.
  if (form === 'labels' && value !== null) return [flag, 'none', flag, text];
  return [flag, `${text}${units[form] ?? ''}`];
}

/** Converts the filled-in fields to a spec for the API and to CLI arguments. An emptied field is cleared. */
export function settingsOf(shown: readonly Setting[], values: Readonly<Record<string, string>>) {
  const spec: Record<string, unknown> = {};
  const words: string[] = [];
  for (const setting of shown) {
    const { name, field, part, none } = setting;
    const text = values[name] === '' ? none : values[name];
    if (text === undefined) continue;
    const { value } = read(setting, text);
    spec[field] = part === undefined ? value : { ...(spec[field] as object | undefined), [part]: value };
    words.push(...wordsOf(setting, text, value));
  }
  return { spec, words };
}
