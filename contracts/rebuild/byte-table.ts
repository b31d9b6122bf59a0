/** Every row begins with the offset and the length of its key. */
const ownColumns = 2;

/**
 * A hash table from byte strings to rows of numbers. It keeps everything in typed arrays, because a database can have
 * millions of keys and a worker's JavaScript heap is limited to 48 MB. Rows are numbered from 0 and never removed.
 */
export class ByteTable<Column extends string> {
  readonly #columns: Readonly<Record<Column, number>>;
  readonly #width: number;
  #keys = Buffer.allocUnsafe(4096);
  #keyBytes = 0;
  #cells: Float64Array;
  /** Open addressing: row + 1, or 0 for a free slot. At most half of the slots are used. */
  #slots = new Uint32Array(128);
  #rows = 0;

  constructor(columns: readonly Column[]) {
    const numbered = columns.map((name, n) => [name, ownColumns + n]);
    this.#columns = Object.fromEntries(numbered) as Record<Column, number>;
    this.#width = ownColumns + columns.length;
    this.#cells = new Float64Array(64 * this.#width);
  }

  get rows(): number {
    return this.#rows;
  }

  /** The row of a key, if it has one. */
  find(key: Uint8Array): number | undefined {
    const found = this.#slots[this.#slotOf(key)]!;
    return found === 0 ? undefined : found - 1;
  }

  /** The row of a key. A new row has 0 in every column. */
  rowOf(key: Uint8Array): number {
    const slot = this.#slotOf(key);
    if (this.#slots[slot] !== 0) return this.#slots[slot]! - 1;
    const row = this.#append(key);
    this.#slots[slot] = row + 1;
    if (this.#rows * 2 > this.#slots.length) this.#rehash();
    return row;
  }

  keyOf(row: number): Buffer {
    const at = this.#cells[row * this.#width]!;
    return this.#keys.subarray(at, at + this.#cells[row * this.#width + 1]!);
  }

  get(row: number, column: Column): number {
    return this.#cells[row * this.#width + this.#columns[column]]!;
  }

  set(row: number, column: Column, value: number): void {
    this.#cells[row * this.#width + this.#columns[column]] = value;
  }

  #slotOf(key: Uint8Array): number {
    const mask = this.#slots.length - 1;
    let slot = hashOf(key) & mask;
    while (this.#slots[slot] !== 0 && !this.#holds(this.#slots[slot]! - 1, key)) slot = (slot + 1) & mask;
    return slot;
  }

  #holds(row: number, key: Uint8Array): boolean {
    if (this.#cells[row * this.#width + 1] !== key.length) return false;
    const at = this.#cells[row * this.#width]!;
    // From the end, because the keys of etcd often share a long prefix.
    for (let n = key.length - 1; n >= 0; n -= 1) if (this.#keys[at + n] !== key[n]) return false;
    return true;
  }

  #append(key: Uint8Array): number {
    if (this.#keyBytes + key.length > this.#keys.length) {
      const keys = Buffer.allocUnsafe(2 * (this.#keyBytes + key.length));
      this.#keys.copy(keys, 0, 0, this.#keyBytes);
      this.#keys = keys;
    }
    const at = this.#rows * this.#width;
    if (at === this.#cells.length) {
      const cells = new Float64Array(2 * at);
      cells.set(this.#cells);
      this.#cells = cells;
    }
    this.#keys.set(key, this.#keyBytes);
    this.#cells[at] = this.#keyBytes;
    this.#cells[at + 1] = key.length;
    this.#keyBytes += key.length;
    this.#rows += 1;
    return this.#rows - 1;
  }

  #rehash(): void {
    this.#slots = new Uint32Array(2 * this.#slots.length);
    for (let row = 0; row < this.#rows; row += 1) this.#slots[this.#slotOf(this.keyOf(row))] = row + 1;
  }
}

/** FNV-1a, with the high bits folded in because only the low bits choose the slot. */
function hashOf(key: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (let n = 0; n < key.length; n += 1) hash = Math.imul(hash ^ key[n]!, 0x01000193);
  return hash ^ (hash >>> 15);
}
