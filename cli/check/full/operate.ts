import type { Operation } from '../../../client/api/documents.ts';
import type { RequestFor } from '../../../client/api/request.ts';
import { waitFor } from '../../deployment/wait.ts';
import type { Run } from './run.ts';

/** No operation should take this long on Fargate; the control plane itself gives up after a day. */
const operationSeconds = 3_600;

/** Only a dry run is answered without an operation. */
export async function operate(
  run: Run,
  request: RequestFor<{ operation: Operation | null }>,
): Promise<Operation> {
  const { operation } = await run.api.call(request);
  const { world, api, progress: onLine } = run;
  return waitFor(world as Parameters<typeof waitFor>[0], api, operation!, {
    timeoutSeconds: operationSeconds,
    onLine,
  });
}
