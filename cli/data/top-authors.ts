import type { AuthorUsage, Ranking } from '../../client/text/data/documents.ts';
import { closedAtMs } from '../../contracts/backup/chain.ts';
import type { DeltaRef } from '../../contracts/backup/keys.ts';
import type { Author } from '../../contracts/delta/authors.ts';
import type { KeyRecord } from '../../contracts/rebuild/records.ts';
import { type AuthorAt, readAuthors } from './authors.ts';
import type { Backups } from './backups.ts';

/** Counts the writes of each author. */
export class TopAuthors {
  readonly #authorAt: AuthorAt;
  /** By user name, or by the kind with a prefix that no printable name has. */
  readonly #sums = new Map<string, { author: Author; writes: number; bytes: number }>();

  private constructor(authorAt: AuthorAt) {
    this.#authorAt = authorAt;
  }

  static async since(backups: Backups, chain: readonly DeltaRef[], sinceMs: number): Promise<TopAuthors> {
    return new TopAuthors(
      await readAuthors(
        backups,
        chain.filter((delta) => closedAtMs(delta) >= sinceMs),
      ),
    );
  }

  add({ key, value, revision }: KeyRecord): void {
    const author = this.#authorAt(revision);
    const id = author.kind === 'user' ? author.user : `\0${author.kind}`;
    const sum = this.#sums.get(id) ?? { author, writes: 0, bytes: 0 };
    this.#sums.set(id, sum);
    sum.writes += 1;
    sum.bytes += key.length + value.length;
  }

  ranking(limit: number, perSecond: (amount: number) => number): Ranking<AuthorUsage> {
    const sums = [...this.#sums.values()].sort((a, b) => b.writes - a.writes);
    const items = sums.slice(0, limit).map(({ author, writes, bytes }) => ({
      author,
      writes,
      writesPerSecond: perSecond(writes),
      bytesPerSecond: perSecond(bytes),
    }));
    return { items, more: sums.length - items.length };
  }
}
