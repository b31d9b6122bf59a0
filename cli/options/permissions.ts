import { type Command, InvalidArgumentError } from 'commander';
import { prefixProblem } from '../../contracts/api/requests/new-values.ts';
import type { Permissions } from '../../contracts/spec/users.ts';

export interface PermissionOptions {
  readonly prefix?: string[];
  readonly readOnly?: boolean;
}

/** An empty prefix would mean all keys, and is usually a shell variable that is not set. */
export function prefixes(text: string, before: string[] = []): string[] {
  if (text === '') throw new InvalidArgumentError('It is empty. For all keys, omit the option.');
  const problem = prefixProblem(text);
  if (problem !== undefined) throw new InvalidArgumentError(`It ${problem}.`);
  return [...before, text];
}

export const withPermissionOptions = (command: Command): Command =>
  command
    .option('--prefix <prefix>', 'restrict the user to the keys with this prefix (repeatable)', prefixes)
    .option('--read-only', 'restrict the user to reading');

/** @returns undefined if no option restricts the user */
export function permissionsOf({ prefix, readOnly }: PermissionOptions): Permissions | undefined {
  if (readOnly) return { read: prefix ?? [''] };
  return prefix && { write: prefix };
}
