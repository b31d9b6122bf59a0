import * as z from 'zod';

/** Environment of the settings guard, which needs none. */
export const envSchema = z.object({});
