// How the control plane has a nanny bring etcd's users in line with the spec (node-image/src/admin/users.ts). Operators
// can also change users with etcdctl, so the order says for each user what to do if etcd disagrees.

import * as z from 'zod';
import { managedUserSchema, passwordHashSchema } from '../spec/users.ts';

const userStateSchema = z.enum([
  // The user or its password has not reached etcd yet. If etcd has a user of this name, the nanny takes it over.
  'new',
  // Like `new`, but an unmanaged user of this name is left alone, and reported as `foreign`.
  'offered',
  // The user has reached etcd. If it is missing now, it is reported as `deleted`, and not created again.
  'applied',
]);

const wantedUserSchema = z.strictObject({
  name: managedUserSchema,
  /** Prefixes of the keys that the user may read. */
  read: z.array(z.string()),
  /** Prefixes of the keys that the user may read and write. */
  write: z.array(z.string()),
  state: userStateSchema,
  /** Absent for a user that has only certificates. */
  passwordHash: passwordHashSchema.optional(),
});

export type WantedUser = z.infer<typeof wantedUserSchema>;

const modeSchema = z.enum([
  // Only reports the state of etcd.
  'check',
  // Changes a running cluster.
  'change',
  // Sets up a new cluster. Its data may come from an older backup, so users and passwords that it lacks are written again.
  'first',
]);

export const usersOrderSchema = z.strictObject({
  mode: modeSchema,
  /** All managed users. The nanny removes any other user that it has managed. */
  users: z.array(wantedUserSchema),
  /** Turns etcd's authentication on or off. If absent, it stays as it is. */
  auth: z.enum(['on', 'off']).optional(),
});

export type UsersOrder = z.infer<typeof usersOrderSchema>;

/** etcd's state after the order. */
export const usersAnswerSchema = z.strictObject({
  auth: z.enum(['on', 'off']),
  /** etcd's counter of changes to users and roles. */
  authRevision: z.int(),
  /** The names of the `applied` users that somebody has deleted in etcd. */
  deleted: z.array(z.string()),
  /** The names of the `offered` users that exist in etcd as unmanaged users. */
  foreign: z.array(z.string()),
});

export type UsersAnswer = z.infer<typeof usersAnswerSchema>;
