import type { Reader } from '../../contracts/api/values/times.ts';
import { UnclearText } from '../../contracts/api/values/unclear.ts';
import { UsageError } from '../system/errors.ts';
import type { World } from '../system/world.ts';

/**
 * Reads a time or an age for any option or field. A time without a zone is in the machine's zone, unless `reader` has another.
 * @throws UsageError when the text is invalid or ambiguous
 */
export async function readTimeOption(
  world: World,
  label: string,
  text: string,
  reader: Omit<Reader, 'now'> = {},
): Promise<Date> {
  const { readPastTime } = await import('../../contracts/api/values/times.ts');
  try {
    return readPastTime(text, { now: world.now(), zone: world.timeZone(), ...reader });
  } catch (error) {
    if (error instanceof UnclearText) throw new UsageError(`${label} "${text}" ${error.message}.`);
    throw error;
  }
}
