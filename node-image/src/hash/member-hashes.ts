import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { BoltFormatError } from '../../../contracts/bolt/format.ts';
import { BoltReader } from '../../../contracts/bolt/reader.ts';
import { ControlPlaneError, TransientError } from '../../../contracts/lib/errors.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import { oneAtATime } from '../../../contracts/lib/one-at-a-time.ts';
import { compactedIn } from '../../../contracts/rebuild/replay.ts';
import type { HashKvAnswer, NannyStatus } from '../../../contracts/wire/admin.ts';
import { AdminError } from '../admin/errors.ts';
import { hashKvOf, type Pause } from '../disk/hash-kv.ts';
import type { MemberDisk } from '../disk/member-disk.ts';
import { lastRevisionIn, revisionOf } from '../disk/stopped-database.ts';
import type { EtcdClient } from '../etcd/client.ts';
import { EtcdError } from '../etcd/errors.ts';
import { collectBuffers, compileFromNowOn, giveMemoryBackSoon } from '../lib/memory.ts';
import { readRunningDatabase } from './running-database.ts';

export interface HashDeps {
  /** A disk is *disputed* if its etcd refused to start because a peer has a different hash. */
  readonly disk: Pick<MemberDisk, 'database' | 'isDisputed'>;
  readonly openEtcd: () => Pick<EtcdClient, 'snapshot' | 'close'>;
  /** Whether an alarm makes etcd refuse writes. The hash then runs without rests. */
  readonly isUrgent: () => boolean;
  readonly log: Log;
}

/** Hashing sleeps twice as long as it has worked, because etcd shares the task's processor. */
const restPerWork = 2;
/** A request that has waited this long for its turn is dropped. A caller that still needs the hash asks again. */
const staleMs = 10_000;

/**
 * Hashes the member's database outside etcd. etcd's HashKV holds the lock of its read buffer throughout, so that writes
 * wait, and then reads and Status too (`hashByRev` in server/storage/mvcc/kvstore.go).
 */
export class MemberHashes {
  readonly #deps: HashDeps;
  readonly #inTurn = oneAtATime();
  #interrupted = new AbortController();

  constructor(deps: HashDeps) {
    this.#deps = deps;
  }

  /** For the status: the last revision of a disputed disk. Its hash still counts when the members are compared. */
  get refusing(): NannyStatus['refusing'] {
    const { isDisputed, database } = this.#deps.disk;
    const revision = isDisputed ? revisionOf(database) : undefined;
    return revision === undefined ? undefined : { revision };
  }

  /** Ends the current hashes. etcd would wait for their read transaction before it stops or defragments. */
  interrupt(): void {
    this.#interrupted.abort(new TransientError('The hash was interrupted by other work: try again.'));
    this.#interrupted = new AbortController();
  }

  /**
   * @returns undefined if the file is malformed, so that only etcd can say what it reads there
   * @throws EtcdError `compacted` and `future-revision`, as etcd does
   */
  hash(revision: number): Promise<HashKvAnswer | undefined> {
    const askedAt = performance.now();
    const { signal } = this.#interrupted;
    return this.#inTurn(async () => {
      signal.throwIfAborted();
      if (performance.now() - askedAt > staleMs)
        throw new AdminError(503, 'still-running', 'The member was busy with another hash: try again.', {
          retryable: true,
        });
      try {
        return await this.#read((reader) => answerFor(reader, revision, this.#createPause(signal)));
      } catch (error) {
        // A disputed disk gets its own error code, because the caller would conclude from `compacted` that the running
        // members cannot be compared at this revision either.
        if (this.#deps.disk.isDisputed && error instanceof EtcdError)
          throw new ControlPlaneError('no-such-revision', `The database does not have revision ${revision}.`);
        if (!(error instanceof BoltFormatError)) throw error;
        this.#deps.log.warn(`${error.message} Asking etcd for the hash.`);
        return undefined;
      } finally {
        giveMemoryBackSoon();
      }
    });
  }

  async #read<T>(read: (reader: BoltReader) => Promise<T>): Promise<T> {
    const { disk, openEtcd } = this.#deps;
    // The etcd of a disputed disk is not running, so its file can be read directly.
    if (disk.isDisputed) {
      const reader = new BoltReader(disk.database);
      return await read(reader).finally(() => reader.close());
    }
    const etcd = openEtcd();
    return await readRunningDatabase(etcd, disk.database, read).finally(() => etcd.close());
  }

  #createPause(signal: AbortSignal): Pause {
    const { disk, isUrgent } = this.#deps;
    let resumedAt: number | undefined;
    return async () => {
      // V8's compilers are turned on only at the first pause. A small database never pauses, and is not worth their
      // memory.
      if (resumedAt === undefined) compileFromNowOn();
      collectBuffers();
      const workedMs = resumedAt === undefined ? 0 : performance.now() - resumedAt;
      const runsAtFullSpeed = disk.isDisputed || isUrgent();
      await (runsAtFullSpeed ? setImmediate() : sleep(restPerWork * workedMs));
      signal.throwIfAborted();
      resumedAt = performance.now();
    };
  }
}

async function answerFor(reader: BoltReader, revision: number, pause: Pause): Promise<HashKvAnswer> {
  // etcd reports -1 before the first compaction.
  const compactRevision = compactedIn(reader) || -1;
  if (revision < compactRevision)
    throw new EtcdError('compacted', `Revision ${revision} has been compacted.`, { retryable: false });
  if (revision > Math.max(lastRevisionIn(reader), compactRevision)) {
    const message = `This member has not reached revision ${revision} yet.`;
    throw new EtcdError('future-revision', message, { retryable: true });
  }
  return { ...(await hashKvOf(reader, revision, pause)), hashRevision: revision, compactRevision };
}
