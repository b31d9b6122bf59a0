/** A member's task that has not joined this long after its launch never will (Fargate pulls an image in about a minute). */
export const joinLimitMs = 10 * 60_000;
