import { heartbeatKey } from '../../../contracts/api/backups/copy.ts';
import { s3Buckets } from '../../adapters/s3-buckets.ts';
import { serveQueue } from '../../engine/queue.ts';
import { deadlineOf, type InvocationContext } from '../../reconciler/invocation.ts';
import { callerAdapters } from '../shared/adapters.ts';
import { backupController, reconcileBackups } from './controller.ts';

const shared = callerAdapters('backup', process.env);
const sourceOf = s3Buckets();
const deps = { ...shared, ...sourceOf(shared.cell.backupBucket), sourceOf };
const controller = backupController(deps);

/** Messages come through the queue. If the bucket has a copy, a schedule invokes the function for the heartbeat. */
export const handler = (event: { Records?: unknown }, context: InvocationContext) =>
  event.Records === undefined
    ? deps.documents.write(heartbeatKey, JSON.stringify({ at: deps.clock.now() }))
    : serveQueue(event, deps.log, (tenantId) =>
        reconcileBackups(deps, controller, tenantId, deadlineOf(context, deps.clock)),
      );
