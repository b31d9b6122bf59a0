import type { Step } from './steps.ts';

/** The seeds of a run. NANNY_SEED is the first, and NANNY_SEQUENCES their number. */
export function seedsOf(env: NodeJS.ProcessEnv, usualCount: number): number[] {
  const first = Number(env.NANNY_SEED ?? 1);
  return Array.from({ length: Number(env.NANNY_SEQUENCES ?? usualCount) }, (_, index) => first + index);
}

/** The model accepts any refusal that changes nothing, so a run must also show that enough requests were accepted. */
export class Tally {
  endedWatches = 0;
  readonly #counts = new Map<string, { accepted: number; all: number }>();

  count({ by, kind }: Step, isAccepted: boolean): void {
    for (const name of [
      `${kind} by ${by}`,
      ...(by === 'root' || by === 'operator' ? [] : ['all requests']),
    ]) {
      const { accepted, all } = this.#counts.get(name) ?? { accepted: 0, all: 0 };
      this.#counts.set(name, { accepted: accepted + Number(isAccepted), all: all + 1 });
    }
  }

  /** What was refused too often. Many steps name a user that is missing or removed, and must be refused. */
  tooRare(): string[] {
    const leastShare = (name: string) => (name === 'all requests' ? 0.6 : 0.2);
    return [...this.#counts]
      .filter(([name, { accepted, all }]) => all >= 15 && accepted < all * leastShare(name))
      .map(([name]) => name);
  }

  toString(): string {
    const counts = [...this.#counts].map(([name, { accepted, all }]) => `${name} ${accepted}/${all}`);
    return `Accepted: ${counts.sort().join(', ')}. Watches that had to end: ${this.endedWatches}.`;
  }
}

/** Fails with the first failure of each kind. Its first line names the kinds. */
export function throwFailures(failures: readonly Error[]): void {
  if (failures.length === 0) return;
  const kinds = Map.groupBy(failures, ({ message }) => message.split('\n')[0]!.replaceAll(/\w+-\d+.*/g, '…'));
  const shortest = [...kinds.values()].map(
    (all) => all.toSorted((a, b) => a.message.length - b.message.length)[0]!,
  );
  const summary = [...kinds].map(([kind, all]) => `${kind} (${all.length} times)`).join('; ');
  throw new Error([summary, ...shortest.map(({ message }) => message)].join('\n\n'));
}
