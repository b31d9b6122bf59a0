import * as z from 'zod';
import { isoTimeSchema, memberNameSchema, zoneNameSchema } from '../../../contracts/spec/names.ts';
import { type PartChange, writerOf } from '../part.ts';

const event = z.strictObject({ member: memberNameSchema, at: isoTimeSchema });

/** What has been done about slow members (docs/development/slow-members.md). The measurements stay with the nannies. */
export const slownessSchema = z.strictObject({
  /** The last member that had to give up leadership, and the Raft term in which it led. */
  demoted: event.extend({ term: z.int().optional() }).optional(),
  /**
   * The member that is out of service. `keepsClients`: only its DNS record is removed. Of five members, a second one can be
   * out of service meanwhile, which its nanny reports.
   */
  out: event.extend({ reason: z.string(), keepsClients: z.literal(true).optional() }).optional(),
  /** When members that still served were last taken out of service, oldest first. */
  takenOutAt: z.array(isoTimeSchema).optional(),
  /** The last member that has returned to service. */
  returned: event.optional(),
  /** Where a slow member was last replaced. If the next member there is slow too, the zone is the likely cause. */
  replaced: z.strictObject({ zone: zoneNameSchema, at: isoTimeSchema }).optional(),
  /**
   * When the slowness moved to another member along with the clients, which points to their load as the cause. For a
   * while, slowness that load can explain is then only reported.
   */
  stoppedAt: isoTimeSchema.optional(),
});

export type SlownessState = z.infer<typeof slownessSchema>;
export type SlownessChange = PartChange<SlownessState>;

const withSlowness = writerOf('slowness', slownessSchema);

export const withMitigation = <T extends { readonly slowness?: SlownessState | undefined }>(
  tenant: T,
  change: SlownessChange,
): T => withSlowness(tenant, change);
