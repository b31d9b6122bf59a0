import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DynamoTenantStore } from '../../lambdas/adapters/dynamo-tenant-store.ts';
import { createModule } from '../../local/services/dynamodb/index.ts';
import { InMemoryTenantStore } from '../fakes/in-memory-tenant-store.ts';
import { startCloud, type TestCloud } from '../local/services/cloud.ts';
import { tenantTable } from '../local/services/tenant-table.ts';
import { tenantStoreContract } from './tenant-store.ts';

describe('TenantStore in memory', () => {
  tenantStoreContract(async () => {
    let now = new Date('2026-11-22T10:00:00Z');
    return {
      store: new InMemoryTenantStore({ now: () => now }),
      setNow: (next) => {
        now = next;
      },
    };
  });
});

describe('TenantStore in DynamoDB', () => {
  let cloud: TestCloud;
  let tables = 0;
  beforeAll(async () => {
    cloud = await startCloud(createModule);
  });
  afterAll(() => cloud.stop());

  it('reserves cells even if DynamoDB reports a missing path before a false condition', async () => {
    const { ref } = await cloud.provision('AWS::DynamoDB::GlobalTable', 'PathFirst', tenantTable);
    const client = new DynamoDBClient(cloud.client);
    const message = 'The document path provided in the update expression is invalid for update';
    client.middlewareStack.add(
      (next, { commandName }) =>
        (request) =>
          next(request).catch((error: Error) => {
            if (commandName !== 'UpdateItemCommand' || error.name !== 'ConditionalCheckFailedException')
              throw error;
            throw Object.assign(new Error(message), { name: 'ValidationException' });
          }),
    );
    const clock = { now: () => new Date(), sleep: async () => {} };
    const store = new DynamoTenantStore({ tableName: ref, clock, client });
    const reservation = { members: 3, at: '2026-11-22T10:00:00.000Z' };
    await store.releaseCell('c1', 'acme');
    expect(await store.reserveCell('c1', 'acme', reservation, 1)).toBe(true);
    expect(await store.reserveCell('c1', 'globex', reservation, 1)).toBe(false);
  });

  tenantStoreContract(async () => {
    const { ref } = await cloud.provision('AWS::DynamoDB::GlobalTable', `Tenants${tables++}`, tenantTable);
    let now = new Date('2026-11-22T10:00:00Z');
    const clock = { now: () => now, sleep: async () => {} };
    const client = new DynamoDBClient(cloud.client);
    return {
      store: new DynamoTenantStore({ tableName: ref, clock, client }),
      setNow: (next) => {
        now = next;
      },
    };
  });
});
