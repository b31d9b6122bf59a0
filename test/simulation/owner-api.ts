import type { Answer } from '../../client/api/request.ts';
import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import type { ApiDeps } from '../../lambdas/api-kit/deps.ts';
import type { Context, Endpoint } from '../../lambdas/api-kit/endpoint.ts';
import type { Operation } from '../../lambdas/model/operation.ts';
import type { InMemoryTenantStore } from '../fakes/in-memory-tenant-store.ts';
import { simCell } from '../fakes/sim/cell.ts';
import type { ControlPlane } from '../fakes/sim/control-plane.ts';
import type { SimBucket } from '../fakes/sim/sim-bucket.ts';
import type { VirtualClock } from '../fakes/sim/virtual-clock.ts';
import type { Complain } from './judge-world.ts';
import { zones } from './script.ts';

export interface ApiWorld {
  readonly tenantId: string;
  readonly clock: VirtualClock;
  readonly store: InMemoryTenantStore;
  readonly control: ControlPlane;
  readonly bucket: SimBucket;
  readonly complain: Complain;
}

interface Request {
  readonly params?: Readonly<Record<string, string>>;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: object;
}

const ignore = (): void => undefined;

/**
 * Calls the handlers of the product's API for one tenant. No fault affects them.
 * @returns a function whose result is undefined if the API has refused the request
 */
export function ownerApi({ tenantId, clock, store, control, bucket, complain }: ApiWorld) {
  const deps = {
    store,
    clock,
    ids: control.ids,
    log: { info: ignore, warn: ignore, error: ignore },
    cells: [{ ...simCell, zones, restoreFunction: 'restore', logGroup: 'members' }],
    dispatcherOf: () => control.dispatcher,
    objectsOf: () => bucket,
    descriptors: control.descriptors,
  } satisfies Partial<ApiDeps> as unknown as ApiDeps;
  const context: Context = { deps, caller: { arn: 'owner', requestId: '1', authority: { kind: 'all' } } };

  return async (endpoint: Endpoint, { params, query = {}, body = {} }: Request = {}) => {
    const read = endpoint.body?.read(body, deps);
    if (read?.problems.length) throw new Error(`${endpoint.operationId}: ${JSON.stringify(read.problems)}`);
    try {
      const input = { params: { tenantId, ...params }, query, body: read?.value };
      const answer = await endpoint.handle(input, context);
      return {
        status: answer.status,
        ...(answer.body as { operation: Operation; estimate?: Answer<'Restore'>['estimate'] }),
      };
    } catch (error) {
      if (!(error instanceof ControlPlaneError))
        complain(`${endpoint.operationId} answers 500: ${error instanceof Error ? error.stack : error}`);
      return undefined;
    }
  };
}
