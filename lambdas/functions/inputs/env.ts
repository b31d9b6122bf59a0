import * as z from 'zod';

/** Environment of the inputs function, which needs none. */
export const envSchema = z.object({});
