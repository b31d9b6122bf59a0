import type { Log } from '../../../contracts/lib/log.ts';
import { oneAtATime } from '../../../contracts/lib/one-at-a-time.ts';
import type { MemberDisk } from '../disk/member-disk.ts';
import { isDiskFull } from '../lib/files.ts';
import type { RunDirectory } from '../process/run-directory.ts';
import { AdminError, invalid } from './errors.ts';

export interface TokenStore {
  /** Highest token seen so far. */
  readonly current: () => number;
  /** The token is persisted when the promise settles, unless the disk is full. */
  readonly raise: (token: number) => Promise<void>;
}

/**
 * Keeps the fencing token in nanny.json. On a full disk a higher fencing token is kept in the run directory, because the control plane
 * must still be able to compact, defragment and disarm. It survives a restart of the nanny there, but not of the
 * container.
 */
export function diskTokenStore(
  disk: Pick<MemberDisk, 'saved' | 'update'>,
  runDirectory: RunDirectory,
  log: Log,
): TokenStore {
  return {
    current: () => Math.max(disk.saved?.fence ?? 0, Number(runDirectory.read('fence'))),
    raise: async (fence) => {
      try {
        await disk.update({ fence });
      } catch (error) {
        if (!isDiskFull(error)) throw error;
        log.warn('The disk is full: the fence is kept in memory only, until it can be saved', { fence });
        runDirectory.write('fence', String(fence));
      }
    },
  };
}

/**
 * Prevents a control-plane function that lost its lease from changing the cluster. A token lower than the highest one
 * seen is refused, even after a restart. Changes run sequentially, so a change with an old token cannot still be
 * running when one with a higher token starts.
 */
export class FencingTokens {
  readonly #store: TokenStore;
  readonly #inTurn = oneAtATime();

  constructor(store: TokenStore) {
    this.#store = store;
  }

  /** @throws AdminError 400 without a token, 409 `fenced` with an old one */
  async guard<T>(header: string | undefined, act: () => Promise<T>): Promise<T> {
    this.check(header);
    return await this.#inTurn(async () => {
      const token = this.check(header);
      if (token > this.#store.current()) await this.#store.raise(token);
      return await act();
    });
  }

  /** Refuses what `guard` refuses, but waits neither for the disk nor for other changes. */
  check(header: string | undefined): number {
    if (header === undefined || !/^\d{1,15}$/.test(header)) {
      throw invalid('The header x-fencing-token must carry the fence of the lease, a whole number.');
    }
    const [token, highest] = [Number(header), this.#store.current()];
    if (token < highest) {
      throw new AdminError(
        409,
        'fenced',
        `A function with the newer lease ${highest} is working on this tenant: the lease ${token} has ended. Read the record again.`,
      );
    }
    return token;
  }
}
