import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ulidOf } from '../../contracts/lib/ulid.ts';
import { DynamoTenantStore } from '../../lambdas/adapters/dynamo-tenant-store.ts';
import { systemClock } from '../../lambdas/adapters/system-clock.ts';
import { tombstoneOf } from '../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import { createModule } from '../../local/services/dynamodb/index.ts';
import { InMemoryTenantStore } from '../fakes/in-memory-tenant-store.ts';
import { createSource } from '../fakes/source-bucket.ts';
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

  it('loses neither the mark of a kept snapshot to an outdated write, nor the order of tombstones to an update', async () => {
    const { ref } = await cloud.provision('AWS::DynamoDB::GlobalTable', 'Kept', tenantTable);
    const store = new DynamoTenantStore({
      tableName: ref,
      clock: systemClock,
      client: new DynamoDBClient(cloud.client),
    });
    const {
      tenant,
      descriptor: {
        backups: [backup],
      },
    } = await createSource();
    const kept = { at: backup.endedAt, until: '2030-01-01T00:00:00.000Z' };
    const doubted = { at: backup.endedAt, problem: 'p' };
    await store.putBackup({ ...backup, kept });
    await store.putBackup({ ...backup, doubted });
    expect(await store.listBackups('acme')).toEqual([{ ...backup, kept, doubted }]);

    const [older, newer] = [1, 2].map((n) => tombstoneOf({ ...tenant, id: ulidOf(n, '') }, new Date(n)));
    const updated = { ...older!, nextCheckAt: kept.until };
    for (const each of [older!, newer!, updated]) await store.putTombstone(each);
    expect([await store.getTombstone('acme'), await store.listTombstones('acme')]).toEqual([
      newer,
      [newer, updated],
    ]);
  });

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
