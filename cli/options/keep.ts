import type { Command } from 'commander';
import type { Answer } from '../../client/api/request.ts';
import { readKeepPeriod } from '../../client/text/keep-period.ts';
import { isKeptAt } from '../../contracts/api/backups/kept-at.ts';
import { UnclearText } from '../../contracts/api/values/unclear.ts';
import { clockTime } from '../output/format.ts';
import { UsageError } from '../system/errors.ts';

export interface KeepOptions {
  readonly name?: string;
  readonly keep?: string;
}

export const withKeeping = (command: Command): Command =>
  command
    .option('--keep <time>', 'keep the snapshot for this long, such as 90d, 6mo or 1y, or through a date')
    .option('--name <name>', 'with --keep: a name to restore it by');

/** @throws UsageError */
export function keepRequest({ name, keep }: KeepOptions, now: Date) {
  if (keep === undefined)
    throw new UsageError('Say for how long the snapshot is kept, such as --keep 1y.', ['name']);
  const seconds = secondsOf(keep, now);
  if (seconds < 86_400)
    throw new UsageError('--keep must be at least 1d. For months, write 6mo: 6m means minutes.');
  return { name, seconds };
}

function secondsOf(keep: string, now: Date): number {
  try {
    return readKeepPeriod(keep, now);
  } catch (error) {
    throw error instanceof UnclearText ? new UsageError(`--keep "${keep}" ${error.message}.`) : error;
  }
}

export function expiryText({ expiresAt, ...backup }: Answer<'KeptBackup'>['backup'], now: Date): string {
  if (!expiresAt) return 'when superseded';
  if (new Date(expiresAt) <= now) return 'at the next pruning';
  return `${clockTime(expiresAt, now)}${isKeptAt(backup, now) ? ' (kept)' : ''}`;
}
