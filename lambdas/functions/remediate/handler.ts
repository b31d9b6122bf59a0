import type { Priority } from '../../adapters/api-budget.ts';
import { CloudMapNameRegistry } from '../../adapters/cloud-map-name-registry.ts';
import { Ec2Volumes } from '../../adapters/ec2-volumes.ts';
import { s3Buckets } from '../../adapters/s3-buckets.ts';
import { isUrgent } from '../../engine/queue.ts';
import type { InvocationContext } from '../../reconciler/invocation.ts';
import { callerAdapters } from '../shared/adapters.ts';
import { serve } from '../shared/serve.ts';
import { remediateController } from './controller.ts';

/** Nannies write snapshots to S3 themselves: this function only lists them, and reads descriptors. */
function handlerWith(priority: Priority) {
  const shared = callerAdapters('remediate', process.env, priority);
  const { call, cell } = shared;
  const deps = {
    ...shared,
    names: new CloudMapNameRegistry({ call }),
    ...s3Buckets()(cell.backupBucket),
    volumes: new Ec2Volumes({ call }),
  };
  return serve(deps, remediateController(deps));
}

const [repair, recover] = [handlerWith('repair'), handlerWith('urgent')];

/** Recoveries may use the reserved part of each API budget. */
export const handler = (event: unknown, context: InvocationContext) =>
  (isUrgent(event) ? recover : repair)(event, context);
