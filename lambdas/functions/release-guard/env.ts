import * as z from 'zod';

/** Environment of the release guard, which needs none. */
export const envSchema = z.object({});
