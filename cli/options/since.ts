import { UsageError } from '../system/errors.ts';
import type { CommandContext } from '../terminal/context.ts';
import { readTimeOption } from './time.ts';

/** Accepts an age (`10m`) or a time (`14:00`, `yesterday 14:00`, `10m ago`). */
export async function parseSince({ world }: CommandContext, text: string, flag = '--since'): Promise<number> {
  // The point of a recovery has to be exact.
  const since = await readTimeOption(world, flag, text, { takesDays: flag !== '--at' });
  if (since > world.now()) throw new UsageError(`${flag} "${text}" is in the future.`);
  return Math.max(0, since.getTime() || 0);
}
