import { tenantSpecSchema } from '../../../contracts/spec/spec.ts';
import type { Ids } from '../../../lambdas/engine/ports/clock.ts';
import type { Operation } from '../../../lambdas/model/operation.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';

/** Fields that are not listed have the defaults of the product. */
export const defaultSpec: TenantRecord['spec'] = tenantSpecSchema.parse({
  members: 3,
  version: '3.6.18',
  size: 'small',
  storageGiB: 21,
  volume: 'ephemeral',
  quotaMiB: 2048,
  autoCompaction: { mode: 'periodic', retentionMinutes: 60 },
  deletionProtection: false,
  clientRefreshSeconds: 0,
});

/** A tenant as the API stores it: requested, with no work done yet. */
export function newTenant(
  tenantId: string,
  now: Date,
  ids: Pick<Ids, 'ulid' | 'clusterToken'>,
  spec: Partial<TenantRecord['spec']> = {},
): { record: TenantRecord; operation: Operation } {
  const at = now.toISOString();
  const operationId = ids.ulid();
  const owner = 'arn:aws:iam::000000000000:user/admin';
  return {
    record: {
      schemaVersion: 1,
      tenantId,
      cell: 'cell-1',
      owner,
      createdAt: at,
      recordVersion: 1,
      generation: 1,
      observedGeneration: 0,
      spec: { ...defaultSpec, ...spec },
      status: { phase: 'creating', conditions: [] },
      incarnation: { state: 'gathering', number: 1, token: ids.clusterToken() },
      members: {},
      operation: { operationId, kind: 'create' },
      fence: 0,
      highestRevision: 0,
      schedule: { nextCheckAt: new Date(now.getTime() + 60_000).toISOString() },
    },
    operation: {
      operationId,
      tenantId,
      kind: 'create',
      state: 'pending',
      requestedBy: owner,
      createdAt: at,
      updatedAt: at,
      message: 'Waiting to begin',
      steps: [],
    },
  };
}
