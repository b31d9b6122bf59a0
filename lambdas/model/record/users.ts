import * as z from 'zod';
import { memberNameSchema, ulidSchema } from '../../../contracts/spec/names.ts';
import { permissionsSchema } from '../../../contracts/spec/users.ts';
import { userPartSchema } from '../../../contracts/wire/users.ts';

/** How many names the lists `removed` and `foreign` remember. */
export const maxRemembered = 500;

/** How many changes may wait for etcd. */
export const maxWaiting = 30;

/** The limit of `requests`, in bytes of JSON. It has space for all users of a spec. */
export const maxRequestsBytes = 28_000;

/** The limits of `others`, in bytes of JSON, and of `marks`. */
export const maxOthersBytes = 6_000;
export const maxMarks = 400;

/** Lists hold hashes of names, because the names would make the tenant's item too large. */
const hashesSchema = z.array(z.int());

const requestSchema = z.strictObject({
  name: z.string(),
  sequence: z.int(),
  /** Empty for a removal. */
  writes: z.array(userPartSchema),
  adds: permissionsSchema.optional(),
});
export type UserRequest = z.infer<typeof requestSchema>;

/** What etcd gives a user beyond the spec. */
const otherAccessSchema = z.strictObject({
  name: z.string(),
  /** Without its own role. */
  roles: z.array(z.string()),
  /** In words. */
  access: z.array(z.string()),
});
export type OtherAccess = z.infer<typeof otherAccessSchema>;

/** What the control plane knows of etcd's users, apart from the spec. features/1-cluster/users/states.ts explains it. */
export const usersStateSchema = z.strictObject({
  /** bcrypt hashes by user. They are not in the spec, which viewers can read. */
  passwords: z.record(z.string(), z.string()).optional(),
  /** Users that a declaration has listed. */
  declared: hashesSchema.optional(),
  /** Users that a certificate has added to the spec, and that have not reached etcd yet. */
  offered: hashesSchema.optional(),
  /** Users that were removed. A certificate does not create them again. */
  removed: hashesSchema.optional(),
  /** Users that somebody else has made in etcd. */
  foreign: hashesSchema.optional(),
  /** The number of the last request. */
  sequence: z.int().optional(),
  /** The requests that have not reached etcd, merged into one for each user. */
  requests: z.array(requestSchema).optional(),
  /** The number of a request for `spec.auth` that has not reached etcd. */
  authRequest: z.int().optional(),
  /** The number of the last request that takes read access away, until it has reached etcd. */
  loss: z.int().optional(),
  /** etcd has a loss, but these members may still serve watches that began before it. */
  openWatches: z
    .strictObject({ authRevision: z.int(), members: z.array(memberNameSchema), users: hashesSchema })
    .optional(),
  /** The `update` operations that have not ended. */
  waiting: z
    .array(
      z.strictObject({
        operationId: ulidSchema,
        since: z.iso.datetime(),
        sequence: z.int().optional(),
        /** Set when etcd has answered. `closing`: it has the change, and watches are still open. */
        outcome: z.enum(['applied', 'closing', 'deleted']).optional(),
      }),
    )
    .optional(),
  /** A new cluster that has been compared with `applied`, and that still needs changes before it serves. */
  checked: z.strictObject({ incarnation: z.int(), isBehind: z.boolean() }).optional(),
  /** What a nanny has last confirmed. */
  applied: z
    .strictObject({
      incarnation: z.int(),
      /** Of the users' names, permissions and passwords. 0 if some request had not reached etcd. */
      digest: z.int(),
      /** A hash of each user's name and password. */
      logins: hashesSchema,
      auth: z.enum(['on', 'off']),
      authRevision: z.int(),
      /** This field and the next ones are absent if the nanny did not report the users. */
      others: z.array(otherAccessSchema).optional(),
      /** How many entries `others` has no space for. */
      unlisted: z.int().optional(),
      /** Users of the spec that etcd has to create again for their first password. */
      withoutLogin: hashesSchema.optional(),
      /** The `marks` of all that the spec does not describe. Absent if there are too many. */
      marks: hashesSchema.optional(),
    })
    .optional(),
});

export type UsersState = z.infer<typeof usersStateSchema>;
