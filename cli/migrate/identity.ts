import { createHash } from 'node:crypto';
import { identityLimits, type SourceIdentity } from '../../contracts/api/migration/source-identity.ts';
import type { BoltReader } from '../../contracts/bolt/reader.ts';
import { readRecord, revisionIn } from '../../contracts/rebuild/records.ts';
import { hashOf } from '../../node-image/for-cli.ts';
import type { SourceFacts } from './check.ts';
import { stateOf, storedMembersOf } from './database.ts';
import type { Source } from './source.ts';

/** A shorter value could be guessed from its digest, which everyone who may read the tenant sees. */
const leastValueBytes = 128;

function digestOf(key: Buffer, value: Buffer, ...numbers: unknown[]): number {
  const hash = createHash('sha256')
    .update(key)
    .update([value.length, ...numbers].join());
  return (value.length < leastValueBytes ? hash : hash.update(value)).digest().readUInt32BE();
}

export async function identityOf({ listed, main }: Source, { hashed }: SourceFacts): Promise<SourceIdentity> {
  const all = Buffer.from([0]);
  const { kvs } = await main.call('range', { key: all, rangeEnd: all, limit: '16' }, 60_000);
  // The keys that have not changed for longest are the most likely to outlast the next compaction.
  const oldest = kvs.sort((a, b) => Number(a.modRevision) - Number(b.modRevision));
  return {
    ...hashed,
    members: listed.slice(0, identityLimits.members).map(({ id, isLearner, url }) => ({
      ...{ id, isLearner },
      ...(url !== undefined && url.length <= identityLimits.urlLength && { url }),
    })),
    samples: oldest.slice(0, identityLimits.samples).map((kv) => ({
      revision: Number(kv.modRevision),
      digest: digestOf(kv.key, kv.value, kv.createRevision, kv.version, kv.lease),
    })),
  };
}

/** How a running source contradicts what was recorded, as the end of a sentence. */
export async function contradictionOf({ main }: Source, { hashed }: SourceFacts, known: SourceIdentity) {
  const { revision } = await main.status();
  if (revision < known.revision)
    return `it is at revision ${revision}, and the source has been at ${known.revision}`;
  if (hashed.compactRevision !== known.compactRevision) return undefined;
  const found = hashed.revision === known.revision ? hashed : await main.hashAt(known.revision);
  const differs = found?.compactRevision === known.compactRevision && found.hash !== known.hash;
  return differs ? `its history up to revision ${known.revision} differs` : undefined;
}

/** Why a database is not known to continue the recorded data, as the end of a sentence. */
export async function whyNotContinued(
  reader: BoltReader,
  known: SourceIdentity | undefined,
): Promise<string | undefined> {
  if (known === undefined) return 'nothing is recorded about the data of the source';
  const { revision, compactRevision } = stateOf(reader);
  const { listed, removed } = storedMembersOf(reader);
  if (known.members.length > 0 && known.members.every(({ id }) => !listed.has(id) && !removed.has(id)))
    return 'it lists other members';
  if (revision < known.revision)
    return `it ends at revision ${revision}, but the source has already been at ${known.revision}`;
  // Every history begins with the empty one.
  if (known.revision === 1)
    return revision === 1 ? undefined : 'the source was empty when it was last checked';
  if (compactRevision === known.compactRevision) {
    const isSame = (await hashOf(reader, known.revision)) === known.hash;
    return isSame ? undefined : `its history up to revision ${known.revision} differs`;
  }
  if (compactRevision < known.compactRevision) return 'it lacks a compaction of the source';
  const missing = missingSamples(reader, known.samples);
  const contradicting = missing.find((sample) => sample.revision > compactRevision);
  if (contradicting) return `it has another change at revision ${contradicting.revision}`;
  return missing.length < known.samples.length
    ? undefined
    : 'it is compacted, and has none of the keys that were sampled from the source';
}

function missingSamples(reader: BoltReader, samples: SourceIdentity['samples']) {
  let missing = samples;
  for (const entry of reader.entries('key')) {
    const at = revisionIn(entry.key);
    if (missing.every(({ revision }) => revision < at)) break;
    if (missing.every(({ revision }) => revision !== at)) continue;
    const { key, value, stored, lease } = readRecord(entry);
    const found = digestOf(key, value, stored!.createRevision, stored!.version, lease);
    missing = missing.filter(({ revision, digest }) => revision !== at || digest !== found);
  }
  return missing;
}
