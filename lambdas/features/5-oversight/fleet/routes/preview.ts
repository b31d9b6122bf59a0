import * as z from 'zod';
import { orUnreadable, UnreadableRecordError } from '../../../../../contracts/lib/errors.ts';
import { tenantIdSchema } from '../../../../../contracts/spec/names.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { pageQuery, tenantPageSchema } from '../../../../api-kit/schemas.ts';
import { readTenantPage } from '../../../../api-kit/tenant-page.ts';
import { isResting } from '../../../../engine/activity-of.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { windowOpens } from '../../../1-cluster/operations/window.ts';
import { versionGate } from '../../../1-cluster/versions/gate.ts';
import { blocksOthers } from '../rollout.ts';
import { standingOf, type Wanted } from '../tenant.ts';
import { versionText, wantedBy } from './wanted.ts';

const forecastSchema = z.strictObject({
  tenantId: z.string(),
  version: z.string().describe('The version of its spec now.'),
  action: z
    .enum(['patch', 'hold', 'skip'])
    .describe('A held tenant is patched as soon as the reason no longer applies.'),
  reason: z.string().optional(),
});
type Forecast = Pick<z.infer<typeof forecastSchema>, 'action' | 'reason'>;

const previewPageSchema = tenantPageSchema.extend({
  items: z.array(forecastSchema),
  version: z.string().describe('The exact version that the fleet patch would roll out.'),
  blockedBy: z
    .strictObject({ rolloutId: z.string(), version: z.string() })
    .optional()
    .describe('A fleet patch that is running. No other one can start until it is done or stopped.'),
});

export const previewFleetPatch = endpoint({
  method: 'get',
  path: '/v1/fleet/patch/preview',
  operationId: 'previewFleetPatch',
  schemaNames: { response: 'FleetPatchPreview' },
  access: { role: 'viewer', scope: 'deployment' },
  summary: 'List the tenants that a fleet patch would patch, hold or skip',
  description:
    'Changes nothing. The result is that of this moment: the rollout checks each tenant again when it reaches it. ' +
    'A tenant whose record cannot be read is in `unreadable`, and would be held.',
  query: pageQuery.extend({
    version: z.string().max(64).describe(versionText),
    canary: z
      .string()
      .transform((names) => names.split(',').map((name) => name.trim()))
      .pipe(z.array(tenantIdSchema).max(50))
      .optional()
      .describe('Tenants that go first, separated by commas.'),
    ignoreWindows: z.enum(['true', 'false']).default('false'),
  }),
  answers: { 200: { description: 'One page', schema: previewPageSchema } },
  refusals: [404, 409],
  async handle({ query: { version, canary, ignoreWindows, ...query } }, context) {
    const { deps } = context;
    const wanted = await wantedBy(deps, { version, canary, ignoreWindows: ignoreWindows === 'true' });
    const page = await readTenantPage(context, query, async (tenant) => ({
      tenantId: tenant.tenantId,
      version: tenant.spec.version,
      ...forecastOf(tenant, wanted, deps.clock.now()),
    }));
    const newest = await orUnreadable(deps.store.getRollout());
    const running =
      !(newest instanceof UnreadableRecordError) && newest !== undefined && blocksOthers(newest) && newest;
    const blocked = running && { blockedBy: { rolloutId: running.rolloutId, version: running.version } };
    return { status: 200, body: { version: wanted.version, ...blocked, ...page } };
  },
});

/** Uses the rule of the rollout itself, so that the two cannot disagree. */
function forecastOf(tenant: TenantRecord, wanted: Wanted, now: Date): Forecast {
  const standing = standingOf(tenant, wanted, versionGate, now);
  switch (standing.is) {
    case 'ready':
      return { action: 'patch', ...noteOnPatch(tenant, wanted, now) };
    case 'patching':
      return { action: 'patch', reason: 'its patch is in progress' };
    case 'held':
      return { action: 'hold', reason: standing.reason };
    case 'patched':
      return { action: 'skip', reason: 'it is up to date' };
    case 'unhealthy':
      return { action: 'skip', reason: `it has the version, but ${standing.reason}` };
    case 'other':
      return { action: 'skip', reason: standing.reason };
  }
}

function noteOnPatch(tenant: TenantRecord, { version }: Wanted, now: Date): Pick<Forecast, 'reason'> {
  if (isResting(tenant)) return { reason: 'it stays hibernated, and wakes with the version' };
  const notes = [
    ...(tenant.spec.version === version ? ['its members run an older image'] : []),
    ...(windowOpens(tenant.spec.maintenanceWindow, now) ? ['outside its maintenance window'] : []),
  ];
  return notes.length === 0 ? {} : { reason: notes.join('; ') };
}
