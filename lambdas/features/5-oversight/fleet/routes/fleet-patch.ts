import * as z from 'zod';
import { waves } from '../../../../../contracts/api/waves.ts';
import { minorOf } from '../../../../../contracts/etcd/versions.ts';
import { tenantIdSchema } from '../../../../../contracts/spec/names.ts';
import { noteStart, ownStart } from '../../../../api-kit/earlier-attempt.ts';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { changeRollout, enqueueFleet, requireRollout } from '../../../../api-kit/fleet.ts';
import { noTenant } from '../../../../api-kit/idempotency.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { reasonBody } from '../../../../api-kit/reason-body.ts';
import { fleetPatchAnswerSchema } from '../../../../api-kit/schemas.ts';
import { retryOnConflict } from '../../../../engine/retry-on-conflict.ts';
import { blocksOthers, defaultBakeMinutes, firstRollout, type Rollout } from '../rollout.ts';
import { versionText, wantedBy } from './wanted.ts';

const path = '/v1/fleet/patch';

const fleetPatchBodySchema = z.strictObject({
  version: z.string().describe(versionText),
  /** Tenants that go first, in this order. */
  canary: z.array(tenantIdSchema).max(50).optional(),
  bakeMinutes: z.int().min(0).max(10_080).optional(),
  /** Removes old members without waiting for clients to discover the new ones. */
  fast: z.boolean().optional(),
  ignoreWindows: z
    .boolean()
    .optional()
    .describe(
      'For an urgent fix: also patch tenants outside their maintenance windows. All other rules still apply.',
    ),
});

export const postFleetPatch = endpoint({
  method: 'post',
  path,
  operationId: 'patchFleet',
  schemaNames: { request: 'FleetPatchRequest' },
  access: { role: 'administrator', scope: 'deployment' },
  summary: 'Roll out a patch release to all tenants on its minor version, in waves',
  description:
    `Waves: ${waves.map(({ name }) => name).join(', ')} of the tenants. Each tenant gets an ordinary patch operation, in its ` +
    'maintenance window unless `ignoreWindows` is set, and not while it is paused. At most ten run at a time. Each wave is monitored for `bakeMinutes` before ' +
    'the next one starts. Tenants that already run the release on an older member image get the image of the last deploy. ' +
    'The fleet patch stops automatically if a tenant that it has patched, or is patching, becomes unhealthy. ' +
    'It never changes the minor version. Only one fleet patch runs at a time. One that a deploy has started gives way to this request.',
  body: plainBody(fleetPatchBodySchema),
  answers: { 202: { description: 'Started', schema: fleetPatchAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  // A request that is retried with the same idempotency key gets the rollout that its first attempt has started.
  async resume(_input, context) {
    const rollout = await context.deps.store.getRollout();
    if (!rollout || !(await ownStart(context, noTenant, rollout.rolloutId))) return undefined;
    await enqueueFleet(context.deps);
    return { status: 202, body: { rollout } };
  },
  async handle({ body }, context) {
    const { deps, caller } = context;
    const wanted = await wantedBy(deps, body);
    const now = deps.clock.now().toISOString();
    const urgency = wanted.ignoreWindows ? ', regardless of maintenance windows' : '';
    const message = `Fleet patch to ${wanted.version} requested by ${caller.arn}${urgency}.`;
    const rolloutId = deps.ids.ulid();
    await noteStart(context, noTenant, rolloutId);
    await postponeAutomatic(deps, wanted.version);
    const rollout = await changeRollout(deps, (newest) => {
      if (newest !== undefined && blocksOthers(newest)) {
        throw new ApiError(
          'operation-under-way',
          `A fleet patch to ${newest.version} is in progress (${newest.rolloutId}). Wait for it, or stop it: POST ${path}/stop.`,
        );
      }
      return firstRollout({
        ...wanted,
        rolloutId,
        requestedBy: caller.arn,
        createdAt: now,
        bakeMinutes: body.bakeMinutes ?? defaultBakeMinutes,
        ...(body.fast && { fast: true }),
        events: [{ at: now, message }],
      });
    });
    await enqueueFleet(deps);
    return { status: 202, body: { rollout } };
  },
});

const saveTries = 8;

/** A running patch that a deploy has started for another minor version is started again after the operator's. */
async function postponeAutomatic({ store }: Context['deps'], version: string): Promise<void> {
  const newest = await store.getRollout();
  if (newest?.state !== 'running' || newest.automatic === undefined) return;
  const minor = minorOf(newest.version);
  if (minor === minorOf(version)) return;
  await retryOnConflict(saveTries, async () => {
    const due = await store.getDuePatches();
    if (due === undefined || due.minors.includes(minor)) return;
    const { minors, recordVersion } = due;
    await store.saveDuePatches(
      { ...due, minors: [minor, ...minors], recordVersion: recordVersion + 1 },
      recordVersion,
    );
  });
}

export const getFleetPatch = endpoint({
  method: 'get',
  path,
  operationId: 'getFleetPatch',
  access: { role: 'viewer', scope: 'deployment' },
  summary: 'Get the newest fleet patch: its wave, tenants in progress or on hold, and events',
  answers: { 200: { description: 'The fleet patch', schema: fleetPatchAnswerSchema } },
  refusals: [404],
  async handle(_input, { deps }) {
    return { status: 200, body: { rollout: await requireRollout(deps) } };
  },
});

const stopOrResume = {
  answers: {
    200: { description: 'Nothing to change', schema: fleetPatchAnswerSchema },
    202: { description: 'Done', schema: fleetPatchAnswerSchema },
  },
  refusals: [404, 409, 413, 415, 422],
} as const;

export const stopFleetPatch = endpoint({
  ...stopOrResume,
  method: 'post',
  path: `${path}/stop`,
  operationId: 'stopFleetPatch',
  access: { role: 'administrator', scope: 'deployment' },
  summary: 'Stop the fleet patch: running patches finish, and no new ones start',
  body: reasonBody,
  async handle({ body }, context) {
    const reason = body.reason ?? 'no reason given';
    return setState(context, (rollout, at, by) =>
      rollout.state !== 'running'
        ? undefined
        : withEvent(
            { ...rollout, state: 'stopped', stopped: { at, by, reason } },
            at,
            `Stopped by ${by}: ${reason}.`,
          ),
    );
  },
});

export const resumeFleetPatch = endpoint({
  ...stopOrResume,
  method: 'post',
  path: `${path}/resume`,
  operationId: 'resumeFleetPatch',
  access: { role: 'administrator', scope: 'deployment' },
  summary: 'Resume a fleet patch that was stopped manually or automatically',
  body: undefined,
  async handle(_input, context) {
    return setState(context, ({ stopped, ...rollout }, at, by) =>
      rollout.state !== 'stopped'
        ? undefined
        : withEvent({ ...rollout, state: 'running' }, at, `Resumed by ${by}.`),
    );
  },
});

/** Returns undefined if the rollout is not in a state to which the change applies. */
type StateChange = (rollout: Rollout, at: string, by: string) => Rollout | undefined;

async function setState({ deps, caller }: Context, change: StateChange) {
  const at = deps.clock.now().toISOString();
  const before = await requireRollout(deps);
  const rollout = await changeRollout(deps, (newest) => newest && change(newest, at, caller.arn));
  if (rollout.recordVersion === before.recordVersion) return { status: 200 as const, body: { rollout } };
  await enqueueFleet(deps);
  return { status: 202 as const, body: { rollout } };
}

const withEvent = (rollout: Rollout, at: string, message: string): Rollout => ({
  ...rollout,
  updatedAt: at,
  events: [...rollout.events, { at, message }].slice(-100),
});
