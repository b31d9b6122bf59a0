import type { KeyRecord } from '../../contracts/rebuild/records.ts';
import { objectAt } from './kubernetes/keys.ts';
import { writerOf } from './kubernetes/writer.ts';
import { textOf } from './text.ts';

/** The objects of one resource in one namespace. */
export interface Group {
  readonly resource: string;
  readonly namespace: string;
  readonly recent: Sample;
  readonly older: Sample;
}

interface Sample {
  puts: number;
  /** The estimated number of puts by each field manager. */
  readonly writers: Map<string, number>;
}

/** Parsing every value would take longer than everything else. A prime, so that writers that alternate are all seen. */
const sampleEvery = 31;

/** Assigns keys to their resource and namespace, and samples who writes them. */
export class KubernetesGroups {
  /** By the row of the key. Null for a key that is not a Kubernetes object. */
  readonly ofRow: (Group | null)[] = [];
  readonly #groups = new Map<string, Group>();
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  get all(): Group[] {
    return [...this.#groups.values()];
  }

  add(row: number, { key, value, isDeletion }: KeyRecord, isRecent: boolean): void {
    if (row === this.ofRow.length) this.ofRow.push(this.#groupOf(key));
    const sample = this.ofRow[row]?.[isRecent ? 'recent' : 'older'];
    if (sample === undefined || isDeletion) return;
    sample.puts += 1;
    const weight = sample.puts <= sampleEvery ? 1 : sample.puts % sampleEvery === 0 ? sampleEvery : 0;
    const manager = weight === 0 ? undefined : writerOf(value);
    const writer = manager && textOf(manager);
    if (writer !== undefined) sample.writers.set(writer, (sample.writers.get(writer) ?? 0) + weight);
  }

  #groupOf(key: Buffer): Group | null {
    const object = objectAt(key, this.#root);
    if (object === undefined) return null;
    const { resource, namespace } = object;
    const name = `${resource}/${namespace}`;
    const empty = (): Sample => ({ puts: 0, writers: new Map() });
    if (!this.#groups.has(name))
      this.#groups.set(name, { resource, namespace, recent: empty(), older: empty() });
    return this.#groups.get(name)!;
  }
}

/** Who wrote most of the recent puts, or of the older ones if there are no recent puts. */
export function likelyWriter(groups: readonly Group[]): string | null {
  const period = groups.some(({ recent }) => recent.puts > 0) ? 'recent' : 'older';
  const puts = new Map<string, number>();
  for (const group of groups) {
    for (const [writer, count] of group[period].writers) puts.set(writer, (puts.get(writer) ?? 0) + count);
  }
  const [[writer, count] = [null, 0]] = [...puts].sort((a, b) => b[1] - a[1]);
  // If most values are encrypted, the readable ones say little about the rest.
  return 10 * count >= groups.reduce((sum, group) => sum + group[period].puts, 0) ? writer : null;
}
