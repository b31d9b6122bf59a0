import * as z from 'zod';
import { reasonSchema } from '../../contracts/api/plain-text.ts';
import { plainBody } from './plain-body.ts';

/** The caller's reason, for the people who read the timeline. */
export const reasonBodySchema = z.strictObject({ reason: reasonSchema });

/**
 * For an operation that replaces members. `fast` removes old members without waiting for clients to discover the new
 * ones.
 */
const replaceBodySchema = reasonBodySchema.extend({ fast: z.boolean().optional() });

export const reasonBody = plainBody(reasonBodySchema, true);
export const replaceBody = plainBody(replaceBodySchema, true);
