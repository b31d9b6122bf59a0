/** One call to the control plane. */
export interface Exchange {
  /** By `performance.now()`. */
  readonly sentAt: number;
  readonly receivedAt: number;
  /** When the control plane began and ended its answer, in milliseconds since 1970. Earlier releases do not say. */
  readonly beganMs: number | undefined;
  readonly endedMs: number | undefined;
}

/** Both clocks are rounded to milliseconds. */
const roundingMs = 2;

/**
 * The control plane's time, so that the time marks of all members agree. Each call to the control plane limits how far
 * its clock can be from this process's monotonic clock. The task's own clock is used as long as it is within these
 * limits, and their middle otherwise.
 */
export class ControlPlaneClock {
  #least = Number.NEGATIVE_INFINITY;
  #most = Number.POSITIVE_INFINITY;

  #hasAnswer = false;

  readonly isSynchronized = (): boolean => this.#hasAnswer;

  readonly now = (): Date => {
    const [own, monotonic] = [Date.now(), performance.now()];
    const offset = own - monotonic;
    const isPlausible = offset >= this.#least && offset <= this.#most;
    return new Date(isPlausible ? own : monotonic + (this.#least + this.#most) / 2);
  };

  readonly observe = ({ sentAt, receivedAt, beganMs, endedMs }: Exchange): void => {
    this.#hasAnswer = true;
    if (!beganMs || !endedMs) return;
    const [least, most] = [endedMs - receivedAt - roundingMs, beganMs - sentAt + roundingMs];
    // Limits that contradict the earlier ones mean that a clock has drifted: the newer ones count.
    const agrees = least <= this.#most && most >= this.#least;
    this.#least = agrees ? Math.max(this.#least, least) : least;
    this.#most = agrees ? Math.min(this.#most, most) : most;
  };
}
