/** A token bucket: the sustained rate, and how many may go at once after a pause. */
export interface Rate {
  readonly perSecond: number;
  readonly burst: number;
}

export const scaled = ({ perSecond, burst }: Rate, share: number): Rate => ({
  perSecond: perSecond * share,
  burst: Math.max(1, Math.floor(burst * share)),
});

/**
 * A request for time on a lane. A lane is a token bucket that all functions share, stored as the one moment until which
 * it is booked (the generic cell rate algorithm). That makes a claim a single atomic write.
 */
export interface RateClaim {
  readonly now: Date;
  readonly costMs: number;
  /** The claim is refused if the lane is booked for longer than this. */
  readonly aheadMs: number;
}

/** No claim can have booked a lane this far beyond `aheadMs`, unless its clock was wrong. Such a booking is discarded. */
export const implausibleMs = 60_000;

export const costMsOf = ({ perSecond }: Rate): number => Math.ceil(1_000 / perSecond);

/** For how long a lane may be booked before anyone has to wait. */
export const burstMsOf = (rate: Rate): number => (rate.burst - 1) * costMsOf(rate);

/** The rate of planned work in one cell. It is below the rate at which S8 lets a cell remove healthy members. */
export const plannedInCell: Rate = { perSecond: 0.4, burst: 5 };
