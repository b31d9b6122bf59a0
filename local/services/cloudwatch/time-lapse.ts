/**
 * The clock by which alarms count their periods. It runs `speed` times as fast as the real clock, so that a test does
 * not have to wait for an alarm's minutes. A change of speed applies from then on and leaves past periods as they were.
 */
export class TimeLapse {
  /** Oldest first. */
  readonly #stretches = [{ real: 0, lapsed: 0, speed: 1 }];

  get speed(): number {
    return this.#stretches.at(-1)!.speed;
  }

  change(speed: number, realNow: number): void {
    this.#stretches.push({ real: realNow, lapsed: this.lapsedAt(realNow), speed });
  }

  lapsedAt(real: number): number {
    const stretch = this.#stretches.findLast((each) => each.real <= real) ?? this.#stretches[0]!;
    return stretch.lapsed + (real - stretch.real) * stretch.speed;
  }

  realAt(lapsed: number): number {
    const stretch = this.#stretches.findLast((each) => each.lapsed <= lapsed) ?? this.#stretches[0]!;
    return stretch.real + (lapsed - stretch.lapsed) / stretch.speed;
  }
}
