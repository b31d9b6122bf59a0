import * as z from 'zod';

/** Environment of the guard function in a stack that is deployed after the table. */
export const envSchema = z.object({ TABLE_NAME: z.string().min(1) });

/** Its environment in the guard stack, which is deployed first. */
export const emptyEnvSchema = z.object({});
