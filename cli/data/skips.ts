import type { Skipped, SkipReason } from '../../client/text/data/documents.ts';
import { textOf } from './text.ts';

/** Counts skipped keys by reason, and keeps the first few names. */
export class Skips {
  readonly #byReason = new Map<SkipReason, { count: number; keys: string[]; details: (string | null)[] }>();
  readonly #limit: number;

  constructor(limit = 20) {
    this.#limit = limit;
  }

  get all(): Skipped[] {
    return [...this.#byReason].map(([reason, { count, keys, details }]) => ({
      reason,
      count,
      keys,
      ...(details.some(Boolean) && { details }),
    }));
  }

  add(reason: SkipReason, key: Buffer, detail?: string): void {
    const skipped = this.#byReason.get(reason) ?? { count: 0, keys: [], details: [] };
    this.#byReason.set(reason, skipped);
    if (++skipped.count > this.#limit) return;
    skipped.keys.push(textOf(key));
    skipped.details.push(detail ?? null);
  }
}
