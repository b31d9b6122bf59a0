import { isDeepStrictEqual } from 'node:util';
import { deadlineIn, timerUntil } from './exchange.ts';
import { follow } from './follow.ts';
import type { Schemas } from './generated/calls.ts';
import { NannyError } from './nanny-error.ts';
import type { CallOptions, WaitOptions } from './options.ts';

type Operation = Schemas['Operation'];

/**
 * Polls an operation until it has ended, also through an outage of the API.
 * @throws NannyError
 */
export async function pollOperation(
  read: (options: CallOptions) => Promise<Operation>,
  started: Operation,
  { timeoutSeconds = 900, signal, onProgress }: WaitOptions,
): Promise<Operation> {
  const endsAt = deadlineIn(timeoutSeconds);
  const limits = (): CallOptions =>
    timeoutSeconds <= 0
      ? { signal }
      : { signal, timeoutSeconds: (endsAt - performance.now()) / 1_000, maxAttempts: 1 };
  const report = onChange(onProgress);
  let operation = started;
  const following = {
    read: async () => {
      operation = await read(limits());
      return operation;
    },
    onProgress: report,
    endsAt,
    longestPauseMs: 2_000,
  };
  const followed = await follow<Operation, NannyError>(following, timerUntil(signal)).catch(
    (error: unknown) => {
      if (!signal?.aborted) throw error;
      const message = `The wait for operation ${started.operationId} of "${started.tenantId}" was aborted. The operation continues.`;
      throw new NannyError('aborted', message, { operation, cause: signal.reason });
    },
  );
  if (followed.operation && hasSucceeded(operation)) return operation;
  throw timedOut(operation, timeoutSeconds, followed.outage);
}

function onChange(listener: WaitOptions['onProgress']): (operation: Operation) => unknown {
  let last: Operation | undefined;
  return (operation) => {
    if (isDeepStrictEqual(operation, last)) return undefined;
    last = operation;
    return listener?.(operation);
  };
}

/** @throws NannyError if the operation has failed */
function hasSucceeded(operation: Operation): boolean {
  const { state, kind, tenantId, message } = operation;
  if (state !== 'failed') return state === 'succeeded';
  throw new NannyError('operation-failed', `The ${kind} of "${tenantId}" failed: ${message}`, { operation });
}

const timedOut = (operation: Operation, seconds: number, outage: NannyError | undefined): NannyError =>
  new NannyError(
    'timeout',
    `Operation ${operation.operationId} of "${operation.tenantId}" has not ended after ${seconds} s: ${(outage ?? operation).message}`,
    { operation, requestId: outage?.requestId, cause: outage },
  );
