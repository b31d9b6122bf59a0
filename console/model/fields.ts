/** One field of a form. */
export interface Field {
  readonly name: string;
  readonly label: string;
  readonly kind: 'choice' | 'number' | 'text' | 'check';
  readonly options?: readonly string[];
  /** The options that the API advises against, and why. */
  readonly cautions?: Readonly<Record<string, { readonly mark: string; readonly text: string }>>;
  /** The current value. An unchanged field is not sent. */
  readonly value?: string;
  /** For the name of a tenant, which is required and must match this pattern. */
  readonly pattern?: string;
  readonly isRequired?: boolean;
  /** What an empty field stands for. */
  readonly placeholder?: string;
  /** Says why a text cannot be sent. */
  readonly check?: (text: string) => string | undefined;
  /** The field of the request that it sets. @default its name */
  readonly sentAs?: string;
  /** Help text below the field. */
  readonly hint?: string;
  /** The size field only: the current number of members, for the price. */
  readonly members?: number;
  /** The field is sent even if it is unchanged. */
  readonly isAlwaysSent?: boolean;
}

/** The name of a new tenant: `tenantIdSchema` and `newNameProblem` together. */
export const namePattern = '[a-z][a-z0-9\\-]{0,37}[a-z0-9]';

/** The values that differ from the current ones. */
export const changedValues = (
  fields: readonly Field[],
  given: Readonly<Record<string, string>>,
): Record<string, string> =>
  Object.fromEntries(
    fields.flatMap(({ name, kind, value = kind === 'check' ? 'false' : '', isAlwaysSent }) => {
      const now = given[name]?.trim() ?? value;
      return now === value && !isAlwaysSent ? [] : [[name, now]];
    }),
  );

/** Why the text that the user has typed cannot be sent. */
export function problemOf(
  { isRequired, pattern, check }: Field,
  typed: string | undefined,
): string | undefined {
  const text = typed?.trim();
  if (text === undefined) return undefined;
  if (text === '' && (isRequired || pattern)) return 'Enter a value.';
  return pattern && !new RegExp(`^${pattern}$`).test(text)
    ? 'Use 2 to 39 lowercase letters, digits or hyphens. Start with a letter, and do not end with a hyphen.'
    : check?.(text);
}
