import * as z from 'zod';
import {
  closedZoneText,
  findZone,
  unknownZoneText,
  zoneEffects,
} from '../../../../contracts/api/wording/zones.ts';
import { NotFoundError } from '../../../../contracts/lib/errors.ts';
import { zoneNameSchema } from '../../../../contracts/spec/names.ts';
import { type CellFailures, readFailures } from '../../../api-kit/cell-queues.ts';
import type { ApiDeps } from '../../../api-kit/deps.ts';
import { type Context, endpoint } from '../../../api-kit/endpoint.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { reasonBody } from '../../../api-kit/reason-body.ts';
import { retryOnConflict } from '../../../engine/retry-on-conflict.ts';
import { closedZoneOf, type ZoneClosure } from '../../../model/zone-closure.ts';
import { isStorm } from '../../../safety/storm.ts';
import { zoneDocument, zoneDocumentSchema } from './zone-document.ts';

const path = '/v1/fleet/zones';
/** The sweep of any cell may save the closure at the same time, so each try reads it again. */
const saveTries = 8;

const zoneListSchema = z.strictObject({ items: z.array(zoneDocumentSchema) });

/** A closed zone is included even if no cell uses it any more, so that it can be resumed. */
function zoneNames({ cells }: ApiDeps, closure: ZoneClosure | undefined): string[] {
  const used = cells.flatMap(({ zones = [] }) => zones);
  return [...new Set(used.concat(closedZoneOf(closure)?.zone ?? []))].sort();
}

export const listZones = endpoint({
  method: 'get',
  path,
  operationId: 'listZones',
  schemaNames: { response: 'ZoneList' },
  access: { role: 'viewer', scope: 'deployment' },
  summary: 'List the Availability Zones with their states and failures',
  description:
    'At most one zone is closed: automatically (`outage`) or by an operator (`evacuating`). `failed` counts the ' +
    'unhealthy tenants whose failed members are all in the zone, and `confirmed` those whose tasks ECS has stopped.',
  answers: { 200: { description: 'The zones', schema: zoneListSchema } },
  refusals: [],
  async handle(_input, { deps }) {
    const [cells, closure] = await Promise.all([readFailures(deps), deps.store.getZoneClosure()]);
    const unhealthy = cells.flatMap((cell) => cell.unhealthy);
    const items = zoneNames(deps, closure).map((zone) => zoneDocument(zone, closure, unhealthy));
    return { status: 200, body: { items } };
  },
});

const stateChangeRoute = {
  method: 'post',
  params: z.strictObject({ zone: zoneNameSchema }),
  body: reasonBody,
  answers: {
    200: { description: 'Nothing to change', schema: zoneDocumentSchema },
    202: { description: 'Tenants follow within three minutes', schema: zoneDocumentSchema },
  },
  refusals: [404, 409, 413, 415, 422],
} as const;

export const evacuateZone = endpoint({
  ...stateChangeRoute,
  path: `${path}/{zone}/evacuate`,
  operationId: 'evacuateZone',
  access: { role: 'administrator', scope: 'deployment' },
  summary: 'Move all members out of a zone',
  description: `${zoneEffects.evacuate} Returns 409 while another zone is closed or failing.`,
  handle: ({ params, body }, context) => setState(context, params.zone, 'evacuating', body.reason),
});

export const resumeZone = endpoint({
  ...stateChangeRoute,
  path: `${path}/{zone}/resume`,
  operationId: 'resumeZone',
  access: { role: 'administrator', scope: 'deployment' },
  summary: 'Reopen a zone after an evacuation or an outage',
  description: zoneEffects.resume,
  handle: ({ params, body }, context) => setState(context, params.zone, 'open', body.reason),
});

async function setState(
  { deps, caller }: Context,
  zoneInput: string,
  state: 'evacuating' | 'open',
  reason = 'no reason given',
) {
  const cells = await readFailures(deps);
  const unhealthy = cells.flatMap((cell) => cell.unhealthy);
  return retryOnConflict(saveTries, async () => {
    const closure = await deps.store.getZoneClosure();
    const zones = zoneNames(deps, closure);
    const zone = findZone(zoneInput, zones);
    if (zone === undefined) throw new NotFoundError(unknownZoneText(zoneInput, zones));
    const current = zoneDocument(zone, closure, unhealthy);
    if (current.state === state) return { status: 200 as const, body: current };
    const now = deps.clock.now();
    if (state === 'evacuating') requireOtherZones(zone, closure, cells, now);
    const before = closure?.recordVersion ?? 0;
    const next = { recordVersion: before + 1, zone, state, since: now.toISOString(), by: caller.arn, reason };
    await deps.store.saveZoneClosure(next, before);
    deps.log.warn('an operator has changed the state of a zone', { zone, state, by: caller.arn, reason });
    return { status: 202 as const, body: zoneDocument(zone, next, unhealthy) };
  });
}

/** @throws ApiError if the members of the zone would be left with only one working zone */
function requireOtherZones(
  zone: string,
  closure: ZoneClosure | undefined,
  cells: readonly CellFailures[],
  now: Date,
): void {
  const refusal = (cause: string, remedy: string) =>
    new ApiError(
      'other-zone-out',
      `${zone} cannot be evacuated while ${cause}, because clusters need two zones. ${remedy}`,
    );
  if (closure !== undefined && closure.state !== 'open' && closure.zone !== zone) {
    throw refusal(
      closedZoneText(closure),
      `If that zone is healthy, resume it first: nanny zone resume ${closure.zone}`,
    );
  }
  for (const { cell, tenants, unhealthy } of cells) {
    for (const [other, failedThere] of Map.groupBy(unhealthy, ({ failed }) => failed?.zone)) {
      if (other === undefined || other === zone || !isStorm(failedThere, tenants.size, now)) continue;
      throw refusal(
        `${failedThere.length} of ${tenants.size} tenants of cell ${cell} have failed members in ${other}`,
        'Check which zone is failing: nanny zone list',
      );
    }
  }
}
