import * as z from 'zod';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';
import { keptTextLength, unlessEmpty, writerOf } from '../part.ts';
import { type StartFailure, startFailureSchema } from './start-failure.ts';

const memberTaskSchema = z.strictObject({
  name: memberNameSchema,
  /** The last part of the ARN: 32 hexadecimal digits. */
  taskId: z.string().max(64),
  volume: z.enum(['ebs', 'ephemeral']),
});

export type MemberTask = z.infer<typeof memberTaskSchema>;

export const membershipSchema = z.strictObject({
  /** Members to be replaced on request, with the reason. */
  replaceRequests: z.record(memberNameSchema, z.string()).optional(),
  /** Tasks that belong to no member, and when each was first seen. They are stopped after 10 minutes. */
  unownedTasks: z.record(z.string(), isoTimeSchema).optional(),
  /** The ECS tasks of current and recent members. They identify the members' log streams. */
  tasks: z.array(memberTaskSchema).optional(),
  startFailure: startFailureSchema.optional(),
  /** Since when our own promotion or removal has left an even number of voters (half-done.ts). */
  halfDoneSince: isoTimeSchema.optional(),
});

type WithMembership = { readonly membership?: z.infer<typeof membershipSchema> | undefined };
type ByName = Readonly<Record<string, string>>;

export const withMembership = writerOf('membership', membershipSchema);

/** The members to be replaced on request, with the reason. */
export const replaceRequestsOf = ({ membership }: WithMembership): ByName =>
  membership?.replaceRequests ?? {};

export const withReplaceRequests = <T extends WithMembership>(tenant: T, more: ByName): T =>
  withMembership(tenant, {
    replaceRequests: unlessEmpty({
      ...replaceRequestsOf(tenant),
      ...Object.fromEntries(
        Object.entries(more).map(([name, reason]) => [name, reason.slice(0, keptTextLength)]),
      ),
    }),
  });

/** Removes the requests for the members that `isOver` selects, by default all of them. */
export function withoutReplaceRequests<T extends WithMembership>(
  tenant: T,
  isOver: (member: string) => boolean = () => true,
): T {
  const open = Object.entries(replaceRequestsOf(tenant)).filter(([member]) => !isOver(member));
  return withMembership(tenant, { replaceRequests: unlessEmpty(Object.fromEntries(open)) });
}

export const withUnownedTasks = <T extends WithMembership>(tenant: T, tasks: ByName): T =>
  withMembership(tenant, { unownedTasks: unlessEmpty(tasks) });

export const withFailedLaunch = <T extends WithMembership>(tenant: T, startFailure: StartFailure): T =>
  withMembership(tenant, { startFailure });
