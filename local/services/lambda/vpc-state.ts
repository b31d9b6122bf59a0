/** Lambda developer guide, "Giving Lambda functions access to resources in an Amazon VPC". */
const inactiveAfterMs = 14 * 24 * 3_600_000;
/** Creating network interfaces "takes about a minute" (Lambda developer guide, "Lambda function states"). */
const pendingMs = 60_000;

/**
 * The state of a function in a VPC. After 14 days without an invocation it is Inactive. The next invocation makes it
 * Pending. That invocation fails, and so do all others until the function is Active again.
 */
export class VpcState {
  #invokedAt = Date.now();
  #pendingUntil = 0;

  /** Notes an invocation. @returns whether the function is Active and can run it */
  admit(): boolean {
    const now = Date.now();
    if (now - this.#invokedAt >= inactiveAfterMs) this.#pendingUntil = now + pendingMs;
    this.#invokedAt = now;
    return now >= this.#pendingUntil;
  }
}
