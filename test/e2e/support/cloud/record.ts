import {
  DeleteItemCommand,
  DynamoDBClient,
  GetItemCommand,
  PutItemCommand,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb';
import { tenantKey } from '../../../../lambdas/adapters/dynamo-items.ts';
import { DynamoTenantStore } from '../../../../lambdas/adapters/dynamo-tenant-store.ts';
import type { Clock } from '../../../../lambdas/engine/ports/clock.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import type { TestCloud } from './cloud.ts';

const clock: Clock = { now: () => new Date(), sleep: (ms) => new Promise((done) => setTimeout(done, ms)) };

/** The tenants' records in DynamoDB, read and changed with an administrator's permissions. */
export interface Records {
  readonly store: DynamoTenantStore;
  read(tenantId: string): Promise<TenantRecord>;
  /**
   * Changes a record. Where a limit is too long to wait for, tests move a stored time back; the deployed functions then
   * decide as if that time had passed.
   * @throws Error when `change` finds nothing to change
   */
  change(tenantId: string, change: (record: TenantRecord) => TenantRecord | undefined): Promise<void>;
  /**
   * Moves `createdAt` back. `change` cannot, because the store treats a different `createdAt` as a different tenant.
   */
  createdEarlier(tenantId: string, minutes: number): Promise<void>;
  /** Deletes the tenant's item without a tombstone. @returns a function that puts the item back */
  remove(tenantId: string): Promise<() => Promise<unknown>>;
}

export function recordsOf({ cloud }: TestCloud): Records {
  const { url: endpoint, region, credentials, outputs } = cloud;
  const [tableName] = [...outputs.values()].flatMap((values) => values.get('TableName') ?? []);
  const client = new DynamoDBClient({ endpoint, region, credentials });
  const store = new DynamoTenantStore({ tableName: String(tableName), clock, client });
  const read = async (tenantId: string): Promise<TenantRecord> => {
    const record = await store.get(tenantId);
    if (record === undefined) throw new Error(`There is no record of ${tenantId}.`);
    return record;
  };
  return {
    store,
    read,
    async change(tenantId, change) {
      const { saved } = await updateTenant({ store, clock }, await read(tenantId), change);
      if (!saved) throw new Error(`The record of ${tenantId} has nothing of the kind to change.`);
    },
    async remove(tenantId) {
      const { PK, SK } = tenantKey(tenantId);
      const [TableName, Key] = [String(tableName), { PK: { S: PK }, SK: { S: SK } }];
      const { Item } = await client.send(new GetItemCommand({ TableName, Key, ConsistentRead: true }));
      await client.send(new DeleteItemCommand({ TableName, Key }));
      return () => client.send(new PutItemCommand({ TableName, Item }));
    },
    async createdEarlier(tenantId, minutes) {
      const { PK, SK } = tenantKey(tenantId);
      const { createdAt } = await read(tenantId);
      await client.send(
        new UpdateItemCommand({
          TableName: String(tableName),
          Key: { PK: { S: PK }, SK: { S: SK } },
          UpdateExpression: 'SET createdAt = :at',
          ExpressionAttributeValues: { ':at': { S: earlier(createdAt, minutes) } },
        }),
      );
    },
  };
}

export const earlier = (at: string, minutes: number): string =>
  new Date(Date.parse(at) - minutes * 60_000).toISOString();
