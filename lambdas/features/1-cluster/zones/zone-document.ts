import * as z from 'zod';
import { isoTimeSchema } from '../../../../contracts/spec/names.ts';
import type { UnhealthyTenant } from '../../../model/reservation.ts';
import { type ZoneClosure, zoneClosureSchema } from '../../../model/zone-closure.ts';

export const zoneDocumentSchema = z.strictObject({
  zone: z.string(),
  state: zoneClosureSchema.shape.state,
  /** `since`, `by` and `reason` are set only for the zone whose state changed last. */
  since: isoTimeSchema.nullable(),
  by: z.string().nullable(),
  reason: z.string().nullable(),
  /** When an outage ends by itself. It is postponed while repairs are queued. */
  until: isoTimeSchema.nullable(),
  /** Unhealthy tenants whose failed members are all in this zone. */
  failed: z.int(),
  /** Those of `failed` whose tasks ECS has reported as stopped. */
  confirmed: z.int(),
});

export type ZoneDocument = z.infer<typeof zoneDocumentSchema>;

export function zoneDocument(
  zone: string,
  closure: ZoneClosure | undefined,
  unhealthy: readonly UnhealthyTenant[],
): ZoneDocument {
  const own = closure?.zone === zone ? closure : undefined;
  const there = unhealthy.filter(({ failed }) => failed?.zone === zone);
  return {
    zone,
    state: own?.state ?? 'open',
    since: own?.since ?? null,
    by: own?.by ?? null,
    reason: own?.reason ?? null,
    until: own?.until ?? null,
    failed: there.length,
    confirmed: there.filter(({ failed }) => failed?.confirmed).length,
  };
}
