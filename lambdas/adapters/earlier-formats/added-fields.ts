// Fills in the fields that were added after the first release. Each value follows from the record, so it is the same at
// every read. This runs for every record, so a complete one is not copied.

import { ulidMs, ulidOf } from '../../../contracts/lib/ulid.ts';
import { ulidSchema } from '../../../contracts/spec/names.ts';
import type { CompletedRecord, StoredRecord } from './stored-record.ts';

/** The clocks of functions differ a little, and the operation that created a tenant must not sort before its id. */
const skewMs = 1_000;
/** The validity of every CA that was stored without its dates. */
const authorityLifeMs = 3652 * 86_400_000;

const isoOf = (ms: number): string => new Date(ms).toISOString();

const timeIn = (id: string): number => (ulidSchema.safeParse(id).success ? ulidMs(id) : 0);

/** An operation's ID contains its time, and no operation is older than its tenant. */
const withSince = <T extends NonNullable<StoredRecord['operation']>>(operation: T, createdAt: string): T => ({
  ...operation,
  since: operation.since ?? isoOf(Math.max(timeIn(operation.operationId), Date.parse(createdAt))),
});

const lacksSince = (part: { readonly since?: string | undefined } | undefined): boolean =>
  part !== undefined && part.since === undefined;

/** Each returns the parts that it has completed, or false. */
const completions: readonly ((stored: StoredRecord) => Partial<StoredRecord> | false)[] = [
  ({ id, createdAt }) => id === undefined && { id: ulidOf(Date.parse(createdAt) - skewMs, '') },
  ({ operation, createdAt }) => lacksSince(operation) && { operation: withSince(operation!, createdAt) },
  ({ deferred = [], createdAt }) =>
    deferred.some(lacksSince) && { deferred: deferred.map((entry) => withSince(entry, createdAt)) },
  ({ schedule, schedule: { backoff } }) =>
    lacksSince(backoff) && { schedule: { ...schedule, backoff: { ...backoff!, since: backoff!.until } } },
  ({ pki, createdAt }) => {
    if (pki === undefined || (pki.validFrom !== undefined && pki.validUntil !== undefined)) return false;
    const { validFrom = createdAt, validUntil = isoOf(Date.parse(validFrom) + authorityLifeMs) } = pki;
    return { pki: { ...pki, validFrom, validUntil } };
  },
  // Such a member has shipped for a long time. No revision is 0, so it counts as having made progress.
  ({ backups }) =>
    backups?.holder !== undefined &&
    backups.holder.from === undefined && { backups: { ...backups, holder: { ...backups.holder, from: 0 } } },
];

export function withAddedFields(stored: StoredRecord): CompletedRecord {
  const parts = completions.flatMap((complete) => complete(stored) || []);
  return (parts.length === 0 ? stored : Object.assign({}, stored, ...parts)) as CompletedRecord;
}
