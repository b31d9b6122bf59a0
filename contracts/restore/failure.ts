import { DamagedDeltaError } from '../delta/delta.ts';
import { ControlPlaneError, messageOf } from '../lib/errors.ts';
import { S3Error } from '../s3/errors.ts';
import type { WorkProgress } from '../wire/work-order.ts';
import { WrongSnapshotError } from './download.ts';

type Failed = Extract<WorkProgress, { state: 'failed' }>;

/** The reason why the work failed. The codes are defined in wire/work-order.ts, where `passing` means transient. */
export class WorkError extends ControlPlaneError {
  readonly failure: Failed;

  constructor(code: Failed['code'], problem: string, options: { key?: string; cause?: unknown } = {}) {
    super(code, problem, { retryable: code === 'passing', cause: options.cause });
    this.failure = {
      state: 'failed',
      code,
      problem,
      ...(options.key !== undefined && { key: options.key }),
    };
  }
}

export const failureOf = (error: unknown): Failed =>
  error instanceof WorkError
    ? error.failure
    : { state: 'failed', code: 'passing', problem: messageOf(error) };

/** The failure of the work when an object could not be fetched. */
export function fetchFailure(key: string, error: unknown): WorkError {
  const options = { key, cause: error };
  if (error instanceof S3Error && (error.status === 404 || error.code === 'NoSuchKey')) {
    return new WorkError('damaged', `${key} is missing.`, options);
  }
  if (error instanceof DamagedDeltaError) {
    return new WorkError('damaged', `${key} is not what was stored: ${error.message}.`, options);
  }
  if (error instanceof WrongSnapshotError) {
    return new WorkError('damaged', messageOf(error), options);
  }
  return new WorkError('passing', messageOf(error), { cause: error });
}

/** Whether another download may succeed, because the object was corrupted in transit or S3 had a fault. */
export const isTransient = (error: unknown): boolean =>
  (error instanceof S3Error && error.retryable) ||
  error instanceof DamagedDeltaError ||
  error instanceof WrongSnapshotError;
