import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';

export interface RestoreOptions {
  /** Lengths of the history after the full snapshot. Each is measured separately. */
  readonly revisions: readonly number[];
  /** Number of distinct keys that the history writes in turn. */
  readonly keys: number;
  readonly etcdbrctl: string | undefined;
}

const leastRevisions = 1_000;
/** The uncompacted history has to stay well below etcd's largest quota, 8 GiB. */
const mostRevisions = 3_000_000;
export const restoreUsage = '[--revisions N,N] [--keys N] [--etcdbrctl PATH]';

/**
 * @param cwd the directory that a relative path starts from
 * @returns the options, or a message that says what is wrong with them
 */
export function readRestoreOptions(
  values: { revisions?: string | undefined; keys?: string | undefined; etcdbrctl?: string | undefined },
  cwd: string,
): RestoreOptions | string {
  const revisions = (values.revisions ?? '50000,1000000').split(',').map(Number);
  if (!revisions.every((n) => Number.isInteger(n) && n >= leastRevisions && n <= mostRevisions))
    return `--revisions takes whole numbers from ${leastRevisions} to ${mostRevisions}, separated by commas.`;
  const keys = Number(values.keys ?? 10_000);
  if (!Number.isInteger(keys) || keys < 1 || keys > mostRevisions)
    return `--keys is a whole number from 1 to ${mostRevisions}.`;
  const etcdbrctl = values.etcdbrctl === undefined ? undefined : resolve(cwd, values.etcdbrctl);
  if (etcdbrctl !== undefined && !isExecutable(etcdbrctl))
    return `--etcdbrctl: ${etcdbrctl} is not an executable file.`;
  return { revisions, keys, etcdbrctl };
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
