import * as z from 'zod';

/** Environment of the wait function, which needs none. */
export const envSchema = z.object({});
