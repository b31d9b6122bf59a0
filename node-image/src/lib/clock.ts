import { restoreToleranceMs } from '../../../contracts/backup/time-marks.ts';
import type { CheckedClock } from '../../../contracts/lib/timing.ts';
import type { Period } from '../../../contracts/wire/stream-gap.ts';

/** One call to the control plane. */
export interface Exchange {
  /** By `performance.now()`. */
  readonly sentAt: number;
  readonly receivedAt: number;
  /** When the control plane began and ended its answer, in milliseconds since 1970. Earlier releases do not say. */
  readonly beganMs: number | undefined;
  readonly endedMs: number | undefined;
}

/** Smaller differences between clocks count as agreement. */
const slackMs = 50;
/** A wrong time is assumed to be noticed this soon (docs/development/aws.md). */
const unnoticedMs = 30_000;
const keptCorrections = 5;

const ownOffset = (): number => Date.now() - performance.now();

/**
 * The task's wall clock, checked against the control plane's so that the time marks of all members agree. One answer can
 * confirm the wall clock, but it takes two in a row to overrule it.
 *
 * From then on, both the wall clock and the monotonic clock measure the time. If they diverge, either may be right: the
 * wall clock can be stepped, and the monotonic clock stops while the host is suspended (clock_gettime(2)). Until the
 * control plane has answered again, the time is only known to lie between the two.
 *
 * All offsets are relative to `performance.now()`.
 */
export class ControlPlaneClock implements CheckedClock {
  corrections: readonly Period[] = [];
  /** The accepted offset, and that of the wall clock at the time. */
  #accepted: { offset: number; own: number } | undefined;
  /** The limits for the offset that follow from the latest answers. */
  #heard = { least: Number.NaN, most: Number.NaN, own: Number.NaN, at: 0, isAccepted: false };
  #undoubtedAt = 0;
  #doubt = 0;

  /** The latest time that it may be. */
  readonly now = (): Date => new Date(this.#accepted ? Math.max(...this.#readings()) : Date.now());

  earliestMs(): number | undefined {
    return this.#accepted && Math.min(...this.#readings());
  }

  doubt(): number {
    if (!this.#heard.isAccepted || this.#hasDiverged(this.#heard)) this.#doubt = this.#heard.at;
    return this.#doubt;
  }

  readonly observe = ({ sentAt, receivedAt: at, beganMs, endedMs }: Exchange): void => {
    const [before, own] = [this.#heard, ownOffset()];
    // Calls that overlap may both have spanned a suspension.
    if (sentAt < before.at) return;
    let [least, most] =
      beganMs && endedMs ? [endedMs - at - slackMs, beganMs - sentAt + slackMs] : [own, own];
    const agrees = !this.#hasDiverged(before) && least <= before.most && most >= before.least;
    if (agrees) [least, most] = [Math.max(least, before.least), Math.min(most, before.most)];
    const confirmsOwn = least <= own && own <= most;
    this.#heard = { least, most, own, at, isAccepted: agrees || confirmsOwn };
    if (this.#heard.isAccepted) this.#accept(confirmsOwn ? own : (least + most) / 2, own);
  };

  #accept(offset: number, own: number): void {
    const old = this.#accepted?.offset ?? offset;
    this.#accepted = { offset, own };
    if (Math.abs(offset - old) <= restoreToleranceMs) return;
    const since = new Date(this.#undoubtedAt - unnoticedMs + Math.min(old, offset)).toISOString();
    const until = new Date(performance.now() + Math.max(old, offset)).toISOString();
    this.corrections = [...this.corrections, { since, until }].slice(-keptCorrections);
  }

  #hasDiverged({ own }: { own: number }): boolean {
    return Math.abs(ownOffset() - own) > slackMs;
  }

  #readings(): number[] {
    const { offset, own } = this.#accepted!;
    const byWall = Date.now() + (offset - own);
    if (this.#hasDiverged({ own })) return [byWall, performance.now() + offset];
    if (this.#heard.isAccepted) this.#undoubtedAt = performance.now();
    return [byWall];
  }
}
