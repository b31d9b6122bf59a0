import * as z from 'zod';
import { etcdIdSchema, tenantIdSchema, ulidSchema } from '../../spec/names.ts';

/** A tenant of this or another deployment, which `url` names by its API. */
export const tenantAddressSchema = z.strictObject({
  tenantId: tenantIdSchema,
  id: ulidSchema,
  url: z.string().max(200),
  region: z.string().max(32),
});

export type TenantAddress = z.infer<typeof tenantAddressSchema>;

/** The part of a move that belongs to the old tenant. */
export const departureSchema = z.strictObject({
  /**
   * `held`: a cutover is open. `moved`: the new tenant has taken over. `stopping`, `stopped`: the members are no longer
   * needed. `released`: the move was rolled back, so the tenant serves again and a repair may lift this fence.
   */
  state: z.enum(['held', 'moved', 'stopping', 'stopped', 'released']),
  to: tenantAddressSchema,
  fence: etcdIdSchema,
});

export type Departure = z.infer<typeof departureSchema>;

/** The tenant that has taken over from this one. */
export const successorOf = ({
  departure,
}: {
  readonly departure?: Departure | null | undefined;
}): TenantAddress | undefined =>
  departure && departure.state !== 'held' && departure.state !== 'released' ? departure.to : undefined;

export const describeSuccessor = ({ tenantId, url }: TenantAddress): string =>
  `has moved to "${tenantId}" at ${url}`;

/** The end of a sentence about the old tenant. */
export const describeDeparture = ({ state, to }: Departure): string =>
  `${state === 'held' ? 'is being moved' : 'has moved'} to "${to.tenantId}" at ${to.url}`;
