import * as z from 'zod';
import type { Log } from '../../../contracts/lib/log.ts';
import { type HashKvAnswer, hashKvAnswerSchema } from '../../../contracts/wire/admin.ts';
import { raiseCorrupt } from '../admin/operations.ts';
import { askNanny } from '../admin/other-nanny.ts';
import type { EtcdClient } from '../etcd/client.ts';
import type { ClientTls } from '../etcd/grpc.ts';
import type { RunDirectory } from '../process/run-directory.ts';
import { CompactionCheck } from './compaction-check.ts';

/**
 * Creates the check that compares the members' hashes after each compaction. This member's hashes come from etcd's log,
 * and those of the other members from the admin API of their nannies.
 */
export function createCompactionCheck(
  { runDirectory, log }: { readonly runDirectory: RunDirectory; readonly log: Log },
  etcd: () => EtcdClient,
  adminTls: () => ClientTls,
): CompactionCheck {
  return new CompactionCheck({
    own: () => compactionHashesIn(runDirectory.read('etcd.hashes')),
    ofNanny: (url) => compactionHashesAt(url, adminTls()),
    raiseCorrupt: (etcdId) => raiseCorrupt(etcd(), etcdId),
    runDirectory,
    log,
  });
}

/** Parses the lines that etcd logs in `StoreHash` (server/storage/mvcc/hash.go), oldest first. */
const compactionHashesIn = (lines: string): HashKvAnswer[] =>
  [...lines.matchAll(/"hash":(\d+),"revision":(\d+),"compact-revision":(-?\d+)[,}]/g)]
    .map(([, hash, revision, compacted]) => ({
      hash: Number(hash),
      hashRevision: Number(revision),
      compactRevision: Number(compacted),
    }))
    .sort((a, b) => a.hashRevision - b.hashRevision);

const answerSchema = z.object({ hashes: z.array(hashKvAnswerSchema.loose()) });

async function compactionHashesAt(clientUrl: string, tls: ClientTls): Promise<HashKvAnswer[]> {
  const { body } = await askNanny(clientUrl, '/v1/compaction-hashes', tls, 3_000);
  return answerSchema.parse(JSON.parse(body)).hashes;
}
