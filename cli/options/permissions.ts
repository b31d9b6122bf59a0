import { type Command, InvalidArgumentError, Option } from 'commander';
import { prefixProblem } from '../../contracts/api/requests/new-values.ts';
import { allKeys, type Permissions } from '../../contracts/spec/users.ts';

export interface PermissionOptions {
  readonly prefix?: string[];
  readonly readOnly?: boolean;
  readonly allKeys?: boolean;
}

/** An empty prefix would mean all keys, and is usually a shell variable that is not set. */
export function prefixes(text: string, before: string[] = []): string[] {
  if (text === '') throw new InvalidArgumentError('It is empty. For all keys, use --all-keys.');
  const problem = prefixProblem(text);
  if (problem !== undefined) throw new InvalidArgumentError(`It ${problem}.`);
  return [...before, text];
}

export const withPermissionOptions = (command: Command): Command =>
  command
    .option('--prefix <prefix>', 'restrict the user to the keys with this prefix (repeatable)', prefixes)
    .option('--read-only', 'restrict the user to reading')
    .addOption(
      new Option(
        '--all-keys',
        'let the user read and write all keys (the default of a new user, unless the tenant restricts any)',
      ).conflicts(['prefix', 'readOnly']),
    );

/** @returns undefined if no option states permissions */
export function permissionsOf(options: PermissionOptions): Permissions | undefined {
  const { prefix, readOnly } = options;
  if (options.allKeys) return allKeys;
  if (readOnly) return { read: prefix ?? [''] };
  return prefix && { write: prefix };
}
