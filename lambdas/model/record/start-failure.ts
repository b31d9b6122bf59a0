import * as z from 'zod';
import { oneLine } from '../../../contracts/api/plain-text.ts';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';

const messageLength = 1_500;

/** Why new members do not start. It outlives the failed members, so that it stays visible between two attempts. */
export const startFailureSchema = z.strictObject({
  /** What failed: the RunTask call, the task, its call to the join function, or etcd. */
  stage: z.enum(['launch', 'task', 'join', 'etcd']),
  /** In the words of AWS or etcd. */
  message: z.string().max(messageLength),
  /** The member on which it was seen. */
  member: memberNameSchema,
  at: isoTimeSchema,
});

export type StartFailure = z.infer<typeof startFailureSchema>;

export const startFailure = (
  stage: StartFailure['stage'],
  member: string,
  message: string,
  now: Date,
): StartFailure => ({
  stage,
  member,
  message: oneLine(message).slice(0, messageLength),
  at: now.toISOString(),
});
