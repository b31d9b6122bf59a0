import type { Ranking } from '../../client/text/data/documents.ts';

/** Keeps the first `limit` of any number of items, without sorting or holding all of them. */
export class Leaders<T> {
  readonly #limit: number;
  readonly #compare: (a: T, b: T) => number;
  #items: T[] = [];
  #last: T | undefined;
  #count = 0;

  constructor(limit: number, compare: (a: T, b: T) => number) {
    this.#limit = limit;
    this.#compare = compare;
  }

  add(item: T): void {
    this.#count += 1;
    if (this.#last !== undefined && this.#compare(item, this.#last) >= 0) return;
    if (this.#items.push(item) <= 2 * this.#limit) return;
    this.#trim();
    this.#last = this.#items.at(-1);
  }

  ranking<R>(describe: (item: T) => R): Ranking<R> {
    this.#trim();
    return { items: this.#items.map(describe), more: this.#count - this.#items.length };
  }

  #trim(): void {
    this.#items = this.#items.sort(this.#compare).slice(0, this.#limit);
  }
}
