import * as z from 'zod';
import { type TenantAddress, tenantAddressSchema } from '../../contracts/api/migration/departure.ts';
import { errorLimits, firstProblems, shortened } from '../../contracts/api/requests/limits.ts';
import {
  ConflictError,
  ControlPlaneError,
  InvalidRequestError,
  NotFoundError,
} from '../../contracts/lib/errors.ts';
import type { Subject } from '../../contracts/wire/codes.ts';

/** RFC 9457. `code` is stable; `problems` names the bad fields of the request, 20 at most. */
export const problemSchema = z.strictObject({
  type: z.string(),
  title: z.string(),
  status: z.int(),
  detail: z.string(),
  code: z.string(),
  problems: z.array(z.strictObject({ field: z.string(), message: z.string() })).optional(),
  movedTo: tenantAddressSchema
    .optional()
    .describe('The tenant that has taken over, also if the old one is deleted.'),
  subject: z
    .string()
    .optional()
    .describe(
      'What was refused, if that is no single field: `period`, `restore-point`, `source-point` or `source-bucket`.',
    ),
  asOf: z
    .string()
    .optional()
    .describe('With `backups-behind`: repeat the request with this query parameter until it succeeds.'),
  requestId: z.string(),
});

export type Problem = z.infer<typeof problemSchema>;

/** HTTP status and title for each error code of the API. */
const apiProblems = {
  unauthenticated: [401, 'Not signed'],
  'not-allowed': [403, 'Not allowed'],
  'other-team': [403, 'The name belongs to another team'],
  'shortens-retention': [403, 'Snapshots would expire sooner'],
  'quota-exceeded': [403, 'Quota exceeded'],
  'team-limit-exceeded': [403, 'Team limit exceeded'],
  'label-fixed': [403, 'The label is set for the team'],
  'not-found': [404, 'Not found'],
  'method-not-allowed': [405, 'Method not allowed'],
  conflict: [409, 'Conflict'],
  'other-tenant': [409, 'Tenant name has been reused'],
  moved: [409, 'The tenant has moved'],
  'record-missing': [409, 'The tenant record is missing'],
  'already-exists': [409, 'Tenant already exists'],
  'no-room': [409, 'All cells are full'],
  'deletion-protected': [409, 'Deletion protection is on'],
  'still-creating': [409, 'Still creating'],
  deleting: [409, 'Being deleted'],
  'one-at-a-time': [409, 'One kind of change at a time'],
  'operation-under-way': [409, 'Another operation is in progress'],
  'not-cancellable': [409, 'Cannot be cancelled now'],
  recovering: [409, 'Being recovered'],
  'not-available': [409, 'Not available'],
  'version-refused': [409, 'Version refused'],
  'members-unhealthy': [409, 'Members unhealthy'],
  'nothing-to-approve': [409, 'Nothing to approve'],
  'plan-changed': [409, 'The plan has changed'],
  'needs-confirmation': [409, 'The change needs a confirmation'],
  'question-changed': [409, 'Question changed'],
  'backups-behind': [409, 'The backups are catching up'],
  'suspect-backup': [409, 'The backup is suspect'],
  'key-revoked': [409, 'The key has been revoked'],
  'loss-exceeded': [409, 'More would be lost than was confirmed'],
  'other-zone-out': [409, 'Another zone is closed or failing'],
  'already-issued': [409, 'Already issued'],
  'payload-too-large': [413, 'Request too large'],
  'unsupported-media-type': [415, 'Unsupported content type'],
  'idempotency-mismatch': [422, 'Idempotency-Key used for another request'],
  throttled: [429, 'Too many requests'],
  'invalid-request': [400, 'Invalid request'],
  'stored-record-invalid': [500, 'Unreadable record'],
  'no-cells': [503, 'No cell is registered'],
} as const satisfies Record<string, readonly [number, string]>;

export type ApiProblemCode = keyof typeof apiProblems;

/** An error with a stable code. The message says what to do next. */
export class ApiError extends ControlPlaneError {
  readonly headers: Readonly<Record<string, string>>;

  constructor(code: ApiProblemCode, message: string, headers: Record<string, string> = {}) {
    super(code, message);
    this.headers = headers;
  }
}

/** A refusal that says which part of the request it is about. */
export class SubjectError extends ApiError {
  readonly subject: Subject;

  constructor(code: ApiProblemCode, subject: Subject, message: string) {
    super(code, message);
    this.subject = subject;
  }
}

/** The backups are fetching the writes that a request needs. It succeeds when it is repeated after that. */
export class BackupsBehindError extends ApiError {
  readonly asOf: string;

  constructor(message: string, asOf: string) {
    super('backups-behind', message, { 'retry-after': '3' });
    this.asOf = asOf;
  }
}

/** A refusal that names the tenant's successor. */
export class MovedError extends ApiError {
  readonly movedTo: TenantAddress;

  constructor(code: ApiProblemCode, message: string, movedTo: TenantAddress) {
    super(code, message);
    this.movedTo = movedTo;
  }
}

/** The HTTP status of an error that has a code of the API. */
export const httpStatusOf = (error: unknown): number | undefined =>
  error instanceof ControlPlaneError ? apiProblems[error.code as ApiProblemCode]?.[0] : undefined;

export interface RenderedProblem {
  readonly problem: Problem;
  readonly headers: Readonly<Record<string, string>>;
  /** A server-side failure, which is logged with its cause. */
  readonly unexpected: boolean;
}

/** Renders the response for any error. Internal details appear only in the log, under the same request id. */
export function renderProblem(error: unknown, requestId: string): RenderedProblem {
  const known = error instanceof ControlPlaneError ? apiProblems[error.code as ApiProblemCode] : undefined;
  const document = (status: number, title: string, code: string, detail: string): Problem => ({
    type: `urn:etcd-nanny:problem:${code}`,
    title,
    status,
    detail: shortened(detail, errorLimits.detailCharacters),
    code,
    ...(error instanceof InvalidRequestError && error.problems.length > 0
      ? { problems: firstProblems(error.problems) }
      : {}),
    ...(error instanceof SubjectError && { subject: error.subject }),
    ...(error instanceof BackupsBehindError && { asOf: error.asOf }),
    ...(error instanceof MovedError && { movedTo: error.movedTo }),
    requestId,
  });
  if (error instanceof ControlPlaneError && known) {
    const expected =
      error instanceof ApiError ||
      error instanceof InvalidRequestError ||
      error instanceof NotFoundError ||
      error instanceof ConflictError;
    return {
      problem: document(known[0], known[1], error.code, error.message),
      headers: error instanceof ApiError ? error.headers : {},
      unexpected: !expected,
    };
  }
  if (error instanceof ControlPlaneError && error.retryable) {
    return {
      problem: document(
        503,
        'Temporarily unavailable',
        'unavailable',
        'A service that the API depends on did not respond in time. Send the same request again in a few seconds.',
      ),
      headers: { 'retry-after': '3' },
      unexpected: true,
    };
  }
  return {
    problem: document(
      500,
      'Internal error',
      'internal',
      `The API failed. Its log has the reason under request id ${requestId}; the same request may be sent again.`,
    ),
    headers: {},
    unexpected: true,
  };
}
