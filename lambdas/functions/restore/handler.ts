import { CloudMapNameRegistry } from '../../adapters/cloud-map-name-registry.ts';
import { Ec2Volumes } from '../../adapters/ec2-volumes.ts';
import { s3Buckets } from '../../adapters/s3-buckets.ts';
import { rebuild } from '../../features/4-lifecycle/rebuild/steps/rebuild.ts';
import { rebuildRequestSchema } from '../../features/4-lifecycle/rebuild/wire.ts';
import type { InvocationContext } from '../../reconciler/invocation.ts';
import { callerAdapters } from '../shared/adapters.ts';
import { serve } from '../shared/serve.ts';
import { restoreController } from './controller.ts';

const shared = callerAdapters('restore', process.env);
const deps = {
  ...shared,
  ...s3Buckets()(shared.cell.backupBucket),
  volumes: new Ec2Volumes({ call: shared.call }),
  names: new CloudMapNameRegistry({ call: shared.call }),
};
const serveQueue = serve(deps, restoreController(deps));

/** Messages come through the queue. The API invokes the function directly for a rebuild. */
export function handler(event: unknown, context: InvocationContext) {
  const request = rebuildRequestSchema.safeParse(event).data;
  return request ? rebuild(deps, request.rebuild) : serveQueue(event, context);
}
