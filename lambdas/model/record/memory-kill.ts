import * as z from 'zod';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';

export const memoryKillSchema = z.strictObject({
  member: memberNameSchema,
  at: isoTimeSchema,
  /** With the number of watchers and the size of the database at that time, as far as they are known. */
  reason: z.string(),
});
export type MemoryKill = z.infer<typeof memoryKillSchema>;

const shownMs = 7 * 86_400_000;

export const recentMemoryKill = (kill: MemoryKill | undefined, now: Date): MemoryKill | null =>
  kill !== undefined && now.getTime() - Date.parse(kill.at) < shownMs ? kill : null;
