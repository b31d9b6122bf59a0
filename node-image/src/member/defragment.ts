import { join } from 'node:path';
import { quickWorkBytes } from '../../../contracts/etcd/maintenance.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import type { NannyStatus } from '../../../contracts/wire/admin.ts';
import { compactFile } from '../bolt/compact.ts';
import type { EtcdClient } from '../etcd/client.ts';
import { awaitCompactions } from '../etcd/compaction.ts';
import { giveMemoryBackSoon, goMemoryLimitBytes } from '../lib/memory.ts';
import type { EtcdSupervisor } from '../process/supervisor.ts';

export interface DefragmentDeps {
  /** A function, because etcd's port changes when the clients are sent away. */
  readonly etcd: () => Pick<EtcdClient, 'call' | 'status'>;
  readonly supervisor: Pick<EtcdSupervisor, 'view'>;
  /** Stops etcd, runs the function and restarts etcd. */
  readonly whileStopped: (work: () => Promise<void>) => Promise<void>;
  /** Absent if the clients are to stay. */
  readonly sendClientsAway?: () => Promise<void>;
  readonly disk: { readonly etcdDirectory: string };
  readonly etcdEnvironment: { readonly GOMEMLIMIT?: string | undefined };
  readonly signal: AbortSignal;
  readonly log: Log;
}

/** A database may have 8 GB, and its disk may be slow. On a fast one, defragmentation takes 10 s per GB. */
const timeoutMs = 60 * 60_000;
/** etcd copies this many entries in one transaction, whatever their size (`defragLimit` in server/storage/backend). */
const entriesPerTransaction = 10_000;
/**
 * bbolt holds a transaction up to three times: as nodes, as their copy when the file is mapped again (`dereference` in
 * node.go), and as dirty pages. Measured with etcd 3.6: 970 MiB for 300 MiB of values.
 */
const copiesInMemory = 3;

/**
 * Whether clients are sent to other members during the defragmentation. They stay if an alarm such as NOSPACE refuses
 * their writes anyway, if the work is quick, or if the cluster has fewer than three voters.
 */
export const isWorthMovingClients = ({ self, view, alarms }: NannyStatus): boolean =>
  alarms.length === 0 &&
  (self === undefined || self.dbSizeInUse > quickWorkBytes) &&
  (view === undefined || view.members.filter(({ isLearner }) => !isLearner).length > 2);

/**
 * Defragments the member's database. etcd does that while it runs, because it then keeps voting and receiving the log. A
 * stopped member may fall so far behind that it gets the leader's fragmented file. Only if etcd would run out of memory
 * does the nanny stop it and rewrite the file itself. Replacing the member would not help, because a new member gets the
 * leader's fragmented file too.
 */
export async function defragment(deps: DefragmentDeps): Promise<object> {
  // The revisions that a compaction has yet to remove would be copied.
  await awaitCompactions(deps.etcd());
  if (await fitsInMemory(deps)) {
    await deps.sendClientsAway?.();
    await deps.etcd().call('defragment', {}, timeoutMs);
    return {};
  }
  deps.log.info('Stopping etcd to defragment its database: etcd has too little memory to do that itself');
  let compacting: Promise<void> | undefined;
  await deps.whileStopped(() => {
    compacting = compactFile(join(deps.disk.etcdDirectory, 'member/snap/db'), deps.signal);
    return compacting;
  });
  giveMemoryBackSoon();
  // etcd is restarted even if the work has failed, and the caller must still get the error.
  await compacting;
  return {};
}

/** Estimates whether etcd has enough memory for one transaction of its own defragmentation. */
async function fitsInMemory({ etcd, supervisor, etcdEnvironment }: DefragmentDeps): Promise<boolean> {
  // Half of the limit is left for the Raft log and the key index.
  const availableBytes = goMemoryLimitBytes(etcdEnvironment.GOMEMLIMIT) / 2 / copiesInMemory;
  const { dbSizeInUse } = await etcd().status(10_000);
  if (dbSizeInUse <= availableBytes) return true;
  // The estimate below uses the average size of a key and its value, and is too low if large values are adjacent among
  // many small ones. So it is not trusted after etcd was killed, which may have been for lack of memory.
  if (supervisor.view.lastExit?.signal === 'SIGKILL') return false;
  const all = Buffer.from([0]);
  const range = { key: all, rangeEnd: all, countOnly: true, serializable: true };
  const keys = Number((await etcd().call('range', range, timeoutMs)).count);
  return dbSizeInUse * (entriesPerTransaction / keys) <= availableBytes;
}
