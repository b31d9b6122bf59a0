import * as z from 'zod';
import { waves } from '../../../../contracts/api/waves.ts';
import { etcdVersionSchema, isoTimeSchema, tenantIdSchema } from '../../../../contracts/spec/names.ts';
import { type ApiCell, cellSchema } from '../../../model/cell.ts';
import { fastSchema } from '../../../model/operation.ts';

export const defaultBakeMinutes = 60;

/** A tenant that is being patched, or waits until it may be. */
const takenUp = { tenantId: tenantIdSchema, since: isoTimeSchema };

/**
 * The rollout of one patch release to the whole fleet, wave by wave. The order of tenants depends only on the rollout
 * and their names, so the record does not list them: `reached` marks the position. The record therefore stays small,
 * and tenants can be created or deleted meanwhile.
 */
export const rolloutSchema = z.strictObject({
  rolloutId: z.string(),
  recordVersion: z.int().min(1),
  version: etcdVersionSchema,
  /** Task definitions by cell when the rollout began. Members with the version but an older image are patched too. */
  taskDefinitions: z.record(z.string(), cellSchema.shape.taskDefinitions).optional(),
  state: z.enum(['running', 'stopped', 'done']),
  requestedBy: z.string(),
  createdAt: isoTimeSchema,
  updatedAt: isoTimeSchema,
  canary: z.array(tenantIdSchema).max(50),
  /** A wave is watched this long before the next begins. */
  bakeMinutes: z.int().min(0).max(10_080),
  fast: fastSchema,
  /** For an urgent fix: tenants are also patched outside their maintenance windows. */
  ignoreWindows: z.literal(true).optional(),
  /** Only for a rollout that a deploy has started. No tenant is patched before `beginsAt`. */
  automatic: z.strictObject({ beginsAt: isoTimeSchema }).optional(),
  /** Index into `waves`. */
  wave: z
    .int()
    .min(0)
    .max(waves.length - 1),
  /** The position (`placeOf`) of the last tenant that was started or skipped. */
  reached: z.string(),
  /** At most `parallel` at once. */
  patching: z.array(z.strictObject(takenUp)),
  /** Tenants that are patched later, because their window is closed, they are paused, or they are busy. */
  held: z.array(z.strictObject({ ...takenUp, reason: z.string() })),
  /** Tenants patched since the wave began. */
  patchedInWave: z.int().min(0),
  patched: z.int().min(0),
  /** Tenants with another minor, with this version or a newer one already, or being created or deleted. */
  passedOver: z.int().min(0),
  /** Since when all tenants of the wave have been patched or held. The next wave may begin `bakeMinutes` later. */
  bakingSince: isoTimeSchema.optional(),
  stopped: z.strictObject({ at: isoTimeSchema, by: z.string(), reason: z.string() }).optional(),
  /** Human-readable events, oldest first. */
  events: z.array(z.strictObject({ at: isoTimeSchema, message: z.string() })).max(100),
});

export type Rollout = z.infer<typeof rolloutSchema>;

/** The parameters of the request. */
type Asked = Pick<
  Rollout,
  | 'rolloutId'
  | 'version'
  | 'taskDefinitions'
  | 'requestedBy'
  | 'createdAt'
  | 'canary'
  | 'bakeMinutes'
  | 'fast'
  | 'ignoreWindows'
  | 'automatic'
  | 'events'
>;

/** A rollout that has not started any tenant yet. It is saved as the successor of `recordVersion` 0. */
export const firstRollout = (asked: Asked): Rollout => ({
  ...asked,
  recordVersion: 0,
  state: 'running',
  updatedAt: asked.createdAt,
  wave: 0,
  reached: '',
  patching: [],
  held: [],
  patchedInWave: 0,
  patched: 0,
  passedOver: 0,
});

/** Whether no other rollout can start. One that a deploy has started gives way to an operator's. */
export const blocksOthers = (rollout: Rollout): boolean =>
  rollout.state === 'running' && rollout.automatic === undefined;

export const taskDefinitionsOf = (cells: readonly ApiCell[]): Rollout['taskDefinitions'] =>
  Object.fromEntries(cells.map((cell) => [cell.id, cell.taskDefinitions]));
