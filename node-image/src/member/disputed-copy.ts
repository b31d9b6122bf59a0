import { BoltReader } from '../../../contracts/bolt/reader.ts';
import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import { compactedIn } from '../../../contracts/rebuild/replay.ts';
import type { HashKvAnswer, NannyStatus } from '../../../contracts/wire/admin.ts';
import type { MemberDisk } from '../disk/member-disk.ts';
import { hashOf, revisionOf } from '../disk/stopped-database.ts';
import { compileFromNowOn } from '../lib/memory.ts';

/** The database of a member whose etcd refuses to start beside a peer with other data. It votes with its hash. */
export class DisputedCopy {
  readonly #disk: MemberDisk;
  /** Every reconcile asks again, and the database does not change. */
  #last: HashKvAnswer | undefined;

  constructor(disk: MemberDisk) {
    this.#disk = disk;
  }

  get view(): NannyStatus['refusing'] {
    const revision = this.#disk.isDisputed ? revisionOf(this.#disk.database) : undefined;
    return revision === undefined ? undefined : { revision };
  }

  /**
   * Answers as `hashByRev` in etcd's server/storage/mvcc/kvstore.go would.
   * @returns undefined if etcd does not refuse to start
   */
  async hash(revision: number): Promise<HashKvAnswer | undefined> {
    const { view } = this;
    if (view === undefined) return undefined;
    if (this.#last?.hashRevision === revision) return this.#last;
    const reader = new BoltReader(this.#disk.database);
    try {
      const compactRevision = compactedIn(reader) || -1;
      if (revision < compactRevision || revision > view.revision)
        throw new ControlPlaneError('no-such-revision', `The database does not have revision ${revision}.`);
      compileFromNowOn();
      this.#last = { hash: await hashOf(reader, revision), hashRevision: revision, compactRevision };
      return this.#last;
    } finally {
      reader.close();
    }
  }
}
