/**
 * Values that the schemas accept, but that are nearly always a mistake. Stored specs have some of them, so a value is
 * refused only where the tenant does not have it yet.
 */
import type { FieldProblem } from '../../lib/errors.ts';
import type { Labels } from '../../spec/labels.ts';
import type { Permissions, Users } from '../../spec/users.ts';

interface Values {
  readonly users?: Users | undefined;
  readonly labels?: Labels | null | undefined;
}

const spaceProblem = (text: string): string | undefined =>
  text === text.trim() ? undefined : 'must not begin or end with white space';

export function prefixProblem(prefix: string): string | undefined {
  if (/\*$|\/\*\//.test(prefix))
    return 'must have no wildcard, because a prefix covers every key that begins with it: end it before the "*"';
  return /^[“”„‘’]/.test(prefix) ? 'must not begin with a typographic quotation mark' : spaceProblem(prefix);
}

const problemAt = (field: string, message: string | undefined): FieldProblem[] =>
  message === undefined ? [] : [{ field, message }];

/** @param path of the permissions in the request @param held those that the user has */
export function permissionProblems(
  path: string,
  wanted: Permissions,
  held: Permissions = {},
): FieldProblem[] {
  const known = [...(held.read ?? []), ...(held.write ?? [])];
  return (['read', 'write'] as const).flatMap((access) =>
    (wanted[access] ?? []).flatMap((prefix, index) =>
      known.includes(prefix) ? [] : problemAt(`${path}.${access}.${index}`, prefixProblem(prefix)),
    ),
  );
}

export const newValueProblems = ({ users, labels }: Values, held: Values = {}): FieldProblem[] => [
  ...Object.entries(users ?? {}).flatMap(([name, permissions]) =>
    permissionProblems(`spec.users.${name}`, permissions, held.users?.[name]),
  ),
  ...Object.entries(labels ?? {}).flatMap(([key, value]) =>
    held.labels?.[key] === value
      ? []
      : problemAt(`spec.labels.${key}`, spaceProblem(key) ?? spaceProblem(value)),
  ),
];
