import type { Fingerprint } from '../../contracts/api/migration/fingerprint.ts';
import type { BoltReader } from '../../contracts/bolt/reader.ts';
import { authStateIn } from '../../contracts/rebuild/auth.ts';
import { revisionIn } from '../../contracts/rebuild/records.ts';
import { compactedIn } from '../../contracts/rebuild/replay.ts';
import { summarizeLeases } from '../../node-image/src/etcd/lease-summary.ts';

/** What an etcd would report for this database, apart from its hash. @throws BoltFormatError */
export function stateOf(reader: BoltReader): Omit<Fingerprint, 'hash'> {
  const compactRevision = compactedIn(reader);
  const last = reader.lastEntry('key');
  return {
    revision: Math.max(1, compactRevision, last ? revisionIn(last.key) : 0),
    compactRevision,
    leases: summarizeLeases([...reader.entries('lease')].map(({ key }) => String(key.readBigInt64BE()))),
    authRevision: authStateIn(reader).authRevision,
  };
}

/** The keys of both buckets are member IDs in hex (server/storage/schema/membership.go). `listed`: whether each votes. */
export const storedMembersOf = (reader: BoltReader) => ({
  listed: new Map(
    [...reader.entries('members')].map(({ key, value }) => [
      key.toString(),
      !value.includes('"isLearner":true'),
    ]),
  ),
  removed: new Set([...reader.entries('members_removed')].map(({ key }) => key.toString())),
});
