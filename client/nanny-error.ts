import type { Schemas } from './generated/calls.ts';

export type UnreadableTenant = NonNullable<Schemas['TenantPage']['unreadable']>[number];

type Details = Partial<Omit<NannyError, keyof Error | 'code'>> & { readonly cause?: unknown };

export class NannyError extends Error {
  override readonly name = 'NannyError';
  /**
   * A code of the API, or `no-credentials`, `unreachable`, `forbidden`, `throttled`, `unexpected-answer`, `aborted`,
   * `timeout`, `operation-failed` or `unreadable-tenants`.
   */
  readonly code: string;
  /** The HTTP status, if there was a response. */
  readonly status: number | undefined;
  /** The invalid fields of the request. */
  readonly problems: Schemas['Problem']['problems'];
  readonly movedTo: Schemas['Problem']['movedTo'];
  /** What was refused, if that is no single field. */
  declare readonly subject?: string | undefined;
  /** With `backups-behind`: the query parameter with which a new call continues to wait. */
  declare readonly asOf?: string | undefined;
  /** Identifies the last response in the API's log. */
  declare readonly requestId?: string | undefined;
  /** How long the API asks the caller to wait before it tries again. */
  declare readonly retryAfterSeconds?: number | undefined;
  /** How often the request was tried. */
  declare readonly attempts?: number | undefined;
  /** The key of a write. Repeating the call with this key makes the change at most once. */
  declare readonly idempotencyKey?: string | undefined;
  /** The awaited operation, as it was last seen. */
  declare readonly operation?: Schemas['Operation'] | undefined;
  /** The tenants that a list lacks, because their records cannot be read. */
  declare readonly unreadable?: readonly UnreadableTenant[] | undefined;

  constructor(code: string, message: string, { status, problems, movedTo, ...others }: Details = {}) {
    super(message);
    this.code = code;
    this.status = status;
    this.problems = problems;
    this.movedTo = movedTo;
    // Details that do not apply stay out of the caller's logs.
    Object.assign(
      this,
      Object.fromEntries(Object.entries(others).filter(([, value]) => value !== undefined)),
    );
  }
}
