/* The result of `fetchSlowRequests`, as `--json` prints it and the console receives it. */

export interface SlowGroup {
  /** The gRPC method. */
  readonly kind: string;
  /** Printable text: a key, `<prefix>*`, `one key in <prefix>*`, `all keys`, or its bounds. Null without a key. */
  readonly range: string | null;
  readonly client: string;
  /** A lower bound, because etcd samples its log beyond 100 such lines per second. */
  readonly count: number;
  readonly totalMs: number;
  readonly slowestMs: number;
  readonly largestResponseBytes: number;
  readonly lastAt: string;
}

export interface SlowRequests {
  readonly since: string;
  /** False if only the newest part of the logs was searched. */
  readonly isComplete: boolean;
  /** Highest `totalMs` first. */
  readonly groups: readonly SlowGroup[];
  /** The number of further groups. */
  readonly more: number;
}
