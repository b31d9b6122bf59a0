/** A reason to begin a repair. */
export interface Finding {
  /** Human-readable reason. */
  readonly reason: string;
  /**
   * `urgent`: clients cannot write, so the repair does not wait for a turn. `planned`: the cluster is healthy.
   * @default `repair`
   */
  readonly urgency?: 'urgent' | 'repair' | 'planned' | undefined;
  readonly quorumLost?: boolean;
  /** Members to be replaced, with the reason for each. The new member joins before the old one leaves. */
  readonly replace?: Readonly<Record<string, string>>;
}
