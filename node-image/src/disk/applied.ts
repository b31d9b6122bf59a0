import { join } from 'node:path';
import { BoltReader } from '../../../contracts/bolt/reader.ts';
import { membershipChangesAfter } from '../wal/log.ts';

export interface Applied {
  /** `consistent_index` in the bucket `meta`, big endian (etcd's server/storage/schema/cindex.go). */
  readonly index: number;
  /** The bucket `members` has one JSON document for each member (server/storage/schema/membership.go). */
  readonly voters: number;
}

/** How far the database of a stopped etcd has applied its log. @throws BoltFormatError */
export function readApplied(database: string): Applied {
  const reader = new BoltReader(database);
  try {
    const members = [...reader.entries('members')].map(({ value }) => JSON.parse(value.toString()));
    return {
      index: Number(reader.value('meta', 'consistent_index')?.readBigUInt64BE() ?? 0),
      voters: members.filter((member: { isLearner?: boolean }) => !member.isLearner).length,
    };
  } finally {
    reader.close();
  }
}

/** The fewest voters that the cluster can have had at the end of the log. Any change that is not applied may be a removal. */
export async function fewestVotersIn(dataDirectory: string): Promise<number> {
  const { index, voters } = readApplied(join(dataDirectory, 'member', 'snap', 'db'));
  return Math.max(1, voters - (await membershipChangesAfter(dataDirectory, index)));
}
