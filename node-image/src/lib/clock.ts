import { restoreToleranceMs } from '../../../contracts/backup/time-marks.ts';
import type { CheckedClock } from '../../../contracts/lib/timing.ts';
import type { Period } from '../../../contracts/wire/stream-gap.ts';

/** One call to the control plane. */
export interface Exchange {
  /** By `performance.now()`. */
  readonly sentAt: number;
  readonly receivedAt: number;
  /**
   * When the control plane began and ended its answer, in milliseconds since 1970. If the answer does not say, as with an
   * error of API Gateway, the wall clock is taken to be right.
   */
  readonly beganMs: number | undefined;
  readonly endedMs: number | undefined;
}

/** Smaller differences between clocks count as agreement. */
const slackMs = 50;
/**
 * A wrong time is assumed to be noticed within this time, so a correction reaches back this far
 * (docs/development/aws.md).
 */
const unnoticedMs = 30_000;
const keptCorrections = 5;

/** An offset is what has to be added to `performance.now()`, the monotonic clock, to get a time since 1970. */
interface OffsetRange {
  readonly min: number;
  readonly max: number;
}

/** What the latest answer of the control plane says about the true offset. */
interface Check extends OffsetRange {
  readonly receivedAt: number;
  /** The offset of the wall clock at that time. */
  readonly wallOffset: number;
  /** The answer agrees with the wall clock, or with the answer before it. */
  readonly isConfirmed: boolean;
}

const currentWallOffset = (): number => Date.now() - performance.now();

/** Whether the wall clock has moved against the monotonic clock since it had this offset. */
const hasDivergedFrom = (wallOffset: number): boolean => Math.abs(currentWallOffset() - wallOffset) > slackMs;

/**
 * The task's wall clock, checked against the control plane's so that the time marks of all members agree. One answer can
 * confirm the wall clock, but it takes two in a row to overrule it.
 *
 * Between answers, both the wall clock and the monotonic clock measure the time. If they diverge, either may be right: the
 * wall clock can be stepped, and the monotonic clock stops while the host is suspended (clock_gettime(2)). Until the
 * control plane has answered again, the time is only known to lie between the two.
 */
export class ControlPlaneClock implements CheckedClock {
  /** The last few periods in which this clock has turned out to be wrong. Their times are removed from the time marks. */
  corrections: readonly Period[] = [];
  /** The offset in use, and that of the wall clock when it was accepted. */
  #accepted: { readonly offset: number; readonly wallOffset: number } | undefined;
  #lastCheck: Check | undefined;
  /** When the clock last gave a time that nothing contradicted, by the monotonic clock. */
  #lastTrustedAt = 0;

  /** The latest time that it may be. */
  readonly now = (): Date => new Date(this.#sample()?.latestMs ?? Date.now());

  earliestMs(): number | undefined {
    return this.#sample()?.earliestMs;
  }

  /** Undefined while the clock is trusted. Otherwise a number that changes whenever one more answer is needed. */
  neededCheck(): number | undefined {
    const check = this.#lastCheck;
    if (check === undefined) return 0;
    const isTrusted = check.isConfirmed && !hasDivergedFrom(check.wallOffset);
    return isTrusted ? undefined : check.receivedAt;
  }

  /** Checks the clock against an answer of the control plane, and adopts a new offset once it is confirmed. */
  readonly observe = (exchange: Exchange): void => {
    const previous = this.#lastCheck;
    const wallOffset = currentWallOffset();
    // Calls that overlap may both have spanned a suspension, so they do not count as two answers.
    if (previous !== undefined && exchange.sentAt < previous.receivedAt) return;

    const answered = offsetRangeOf(exchange) ?? { min: wallOffset, max: wallOffset };
    // Two answers can be combined only if neither clock has jumped between them.
    const isComparable = previous !== undefined && !hasDivergedFrom(previous.wallOffset);
    const agreed = isComparable ? overlapOf(answered, previous) : undefined;
    const { min, max } = agreed ?? answered;
    const confirmsWallClock = min <= wallOffset && wallOffset <= max;
    const isConfirmed = confirmsWallClock || agreed !== undefined;
    this.#lastCheck = { min, max, receivedAt: exchange.receivedAt, wallOffset, isConfirmed };
    if (isConfirmed) this.#accept(confirmsWallClock ? wallOffset : (min + max) / 2, wallOffset);
  };

  #accept(offset: number, wallOffset: number): void {
    const oldOffset = this.#accepted?.offset ?? offset;
    this.#accepted = { offset, wallOffset };
    if (Math.abs(offset - oldOffset) <= restoreToleranceMs) return;
    // The recent times were too wrong for a restore. The period covers them by the old and by the new offset.
    const since = new Date(this.#lastTrustedAt - unnoticedMs + Math.min(oldOffset, offset)).toISOString();
    const until = new Date(performance.now() + Math.max(oldOffset, offset)).toISOString();
    this.corrections = [...this.corrections, { since, until }].slice(-keptCorrections);
  }

  /**
   * Reads both clocks. Undefined until an offset has been accepted.
   *
   * It also updates `#lastTrustedAt`, which has no effect on later readings. Nothing announces a step or a suspension,
   * so the last sample in which the clocks agreed is the only evidence of when one happened.
   */
  #sample(): { earliestMs: number; latestMs: number } | undefined {
    if (this.#accepted === undefined) return undefined;
    const { offset, wallOffset } = this.#accepted;
    const byWallClock = Date.now() + (offset - wallOffset);
    if (hasDivergedFrom(wallOffset)) {
      const byMonotonicClock = performance.now() + offset;
      return {
        earliestMs: Math.min(byWallClock, byMonotonicClock),
        latestMs: Math.max(byWallClock, byMonotonicClock),
      };
    }
    if (this.#lastCheck?.isConfirmed) this.#lastTrustedAt = performance.now();
    return { earliestMs: byWallClock, latestMs: byWallClock };
  }
}

/**
 * The control plane began after the request was sent, and ended before the answer was received. For example, a call
 * from 100 to 130 that it answered from 5,110 to 5,120 gives an offset of 4,990 to 5,010, plus the slack.
 */
function offsetRangeOf({ sentAt, receivedAt, beganMs, endedMs }: Exchange): OffsetRange | undefined {
  if (!beganMs || !endedMs) return undefined;
  return { min: endedMs - receivedAt - slackMs, max: beganMs - sentAt + slackMs };
}

function overlapOf(a: OffsetRange, b: OffsetRange): OffsetRange | undefined {
  const overlaps = a.min <= b.max && a.max >= b.min;
  return overlaps ? { min: Math.max(a.min, b.min), max: Math.min(a.max, b.max) } : undefined;
}
