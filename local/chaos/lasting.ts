import type { EcsChaos } from '../services/ecs/index.ts';
import type { Hurt } from './actions.ts';

/** A fault that stays in effect until it is healed. */
export interface LastingFault extends Omit<Hurt, 'since'> {
  readonly zone: string;
  /** Distinguishes faults of one kind on one target. */
  readonly variant?: string;
  /** The fault ends when ECS stops one of these tasks, so that the task receives its signal and frees its address. */
  readonly endsWith?: readonly string[];
  /** The fault outlasts a stop of these tasks, and ends when the processes of one of them have exited. */
  readonly endsAfter?: readonly string[];
  /** Whether the product has ended the fault by itself. */
  readonly isOver?: () => boolean;
  /** Called five times a second. */
  readonly tick?: () => void;
  end(): Promise<void> | void;
}

const tickMs = 200;

export const keyOf = ({ what, target, variant }: Pick<LastingFault, 'what' | 'target' | 'variant'>): string =>
  [what, target, variant].filter(Boolean).join(' ');

/** The faults that are in effect. */
export class LastingFaults {
  readonly #faults = new Map<string, LastingFault & { readonly since: string }>();
  readonly #ending = new Set<Promise<void>>();
  readonly #ecs: Pick<EcsChaos, 'tasks'>;
  readonly #now: () => Date;
  #ticker: NodeJS.Timeout | undefined;

  constructor(ecs: Pick<EcsChaos, 'tasks'>, now: () => Date) {
    this.#ecs = ecs;
    this.#now = now;
  }

  keep(fault: LastingFault): void {
    this.#faults.set(keyOf(fault), { ...fault, since: this.#now().toISOString() });
    this.#ticker ??= setInterval(() => this.#tick(), tickMs).unref();
  }

  list(): Hurt[] {
    return [...this.#faults.values()].map(({ what, target, how, since }) => ({ what, target, how, since }));
  }

  /** Also waits for faults that are already ending. @returns the keys of the faults that matched */
  async end(matches: (fault: LastingFault) => boolean): Promise<string[]> {
    const ended = [...this.#faults].filter(([, fault]) => matches(fault));
    for (const [key, fault] of ended) {
      this.#faults.delete(key);
      const ending = (async () => fault.end())().finally(() => this.#ending.delete(ending));
      this.#ending.add(ending);
    }
    if (this.#faults.size === 0) {
      clearInterval(this.#ticker);
      this.#ticker = undefined;
    }
    await Promise.all(this.#ending);
    return ended.map(([key]) => key);
  }

  #tick(): void {
    const tasks = this.#ecs.tasks();
    const wanted = new Set(tasks.flatMap(({ taskArn, stopping }) => (stopping ? [] : [taskArn])));
    const running = new Set(tasks.flatMap(({ taskArn, running }) => (running ? [taskArn] : [])));
    // A failure here has no caller to report to, and must not end the local cloud.
    this.end(
      ({ endsWith = [], endsAfter = [], isOver }) =>
        isOver?.() ||
        endsWith.some((taskArn) => !wanted.has(taskArn)) ||
        endsAfter.some((taskArn) => !wanted.has(taskArn) && !running.has(taskArn)),
    ).catch(() => {});
    for (const fault of this.#faults.values()) fault.tick?.();
  }
}
