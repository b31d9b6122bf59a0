import * as z from 'zod';

/** Environment of the network-release function. The CDK construct sets exactly these. */
export const envSchema = z.object({ SECURITY_GROUP_ID: z.string().min(1) });
