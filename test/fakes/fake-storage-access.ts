import type { StorageAnswer } from '../../contracts/wire/work.ts';
import type { StorageAccess, StorageGrant } from '../../lambdas/engine/ports/buckets.ts';
import type { Clock } from '../../lambdas/engine/ports/clock.ts';

/** Issues fake credentials and records each request. */
export class FakeStorageAccess implements StorageAccess {
  readonly lent: Omit<StorageGrant, 'cell'>[] = [];
  readonly #clock: Pick<Clock, 'now'>;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  async lend({ cell: _, ...grant }: StorageGrant): Promise<StorageAnswer> {
    this.lent.push(grant);
    return {
      accessKeyId: `ASIA-${grant.borrower}-${this.lent.length}`,
      secretAccessKey: 'secret',
      sessionToken: 'token',
      expiration: new Date(this.#clock.now().getTime() + 3_600_000).toISOString(),
    };
  }
}
