import * as z from 'zod';
import { serialNumberSchema } from '../../../contracts/spec/names.ts';
import { digestOf, type RevocationList } from '../../../contracts/wire/certificates.ts';

/** The revoked certificates that a member knows: the list that it has received last, and what earlier ones had besides. */
export const heldListSchema = z.strictObject({
  number: z.int().min(0),
  serialNumbers: z.array(serialNumberSchema),
  earlier: z.array(serialNumberSchema).default([]),
});

export type HeldList = z.infer<typeof heldListSchema>;

export const emptyList: HeldList = { number: 0, serialNumbers: [], earlier: [] };

/** Twice the limit of the tenant's list. etcd parses the whole file for each connection. */
const mostEarlier = 1_000;

export const refusedBy = ({ serialNumbers, earlier }: HeldList): string[] => [...serialNumbers, ...earlier];

/** No list takes a revocation back, because it may come from a record that was restored to an earlier time. */
export function withList(held: HeldList, { number, serialNumbers }: RevocationList): HeldList {
  const given = new Set(serialNumbers);
  const earlier = refusedBy(held).filter((serialNumber) => !given.has(serialNumber));
  return { number: Math.max(held.number, number), serialNumbers, earlier: earlier.slice(0, mostEarlier) };
}

/**
 * For the nanny's status. etcd checks a client only when it connects.
 * @param refusedAtStart the serial numbers that etcd has refused ever since it was started
 */
export function enforcementOf(held: HeldList, refusedAtStart: readonly string[]) {
  const refused = new Set(refusedAtStart);
  const isMet = held.serialNumbers.every((serialNumber) => refused.has(serialNumber));
  return { number: held.number, met: isMet ? held.number : 0, digest: digestOf(held) };
}
