/** Schemas of what is stored, with the files that export them. */
export const storedSchemas = {
  tenantRecordSchema: 'lambdas/model/record/tenant.ts',
  operationSchema: 'lambdas/model/operation.ts',
  timelineEventSchema: 'lambdas/model/operation.ts',
  backupSchema: 'contracts/api/backups/backup.ts',
  tombstoneSchema: 'lambdas/model/tombstone.ts',
  cellReservationsSchema: 'lambdas/model/reservation.ts',
  rolloutSchema: 'lambdas/features/5-oversight/fleet/rollout.ts',
  cloudFileSchema: 'local/runtime/state.ts',
} as const;

/** Their names in the released version, and their files in its folder `lambdas/core/model`. */
const releasedAs: Partial<Record<string, readonly [name: string, file: string]>> = {
  tenantRecordSchema: ['tenantRecordSchema', 'tenant'],
  operationSchema: ['operationSchema', 'operation'],
  timelineEventSchema: ['timelineEventSchema', 'operation'],
  backupSchema: ['backupSchema', 'backup'],
  tombstoneSchema: ['graveSchema', 'grave'],
  cellReservationsSchema: ['placesSchema', 'place'],
  rolloutSchema: ['rolloutSchema', 'rollout'],
};

/** The name of a schema in the released version, under which `schemas.json.gz` has it, and its file there. */
export function inRelease(current: string): readonly [name: string, file: string] {
  const [name, file] = releasedAs[current] ?? [];
  return name
    ? [name, `lambdas/core/model/${file}.ts`]
    : [current, storedSchemas[current as keyof typeof storedSchemas]];
}
