export interface LogEvent {
  /** Unique within the log group, and the same in every response. */
  readonly id: string;
  readonly at: Date;
  readonly stream: string;
  readonly text: string;
}

export interface LogQuery {
  readonly logGroup: string;
  /** At most 100. */
  readonly streams: readonly string[];
  /** Inclusive. */
  readonly since: Date;
  /** Selects events by a phrase of letters, digits and spaces anywhere in their text. */
  readonly filter?: { readonly phrase: string; readonly keeps: 'matching' | 'others' } | undefined;
  readonly newestFirst: boolean;
  readonly limit: number;
  /** `next.token` of the previous page. Send it with `next.streams` and otherwise the same query. */
  readonly token?: string | undefined;
}

export interface LogPage {
  /** May be empty although more pages follow. */
  readonly events: readonly LogEvent[];
  readonly next?: { readonly token: string; readonly streams: readonly string[] };
}

/** The output of members' containers. */
export interface MemberLogs {
  /**
   * Merges the streams by time. Streams that do not exist are skipped.
   * @throws ControlPlaneError `throttled` when the account has exceeded its request rate
   * @throws InvalidRequestError for a token that is invalid or has expired
   */
  read(query: LogQuery): Promise<LogPage>;
}
