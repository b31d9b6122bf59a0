import { DeleteCommand, paginateQuery, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { isWithin } from '../features/4-lifecycle/deletion/plan/incarnations.ts';
import type { PurgeTarget } from '../features/4-lifecycle/deletion/plan/purge-target.ts';
import type { Tombstone } from '../model/tombstone.ts';
import { callAws, errorName } from './aws-errors.ts';
import { formerTombstoneKey, tenantKey, tombstoneKey } from './dynamo-items.ts';
import { DynamoTenantStore } from './dynamo-tenant-store.ts';

/** The table as `nanny purge` uses it, with an administrator's credentials. No function uses these methods. */
export class DynamoPurgeStore extends DynamoTenantStore {
  /** Sets or removes a time. It neither brings back an expired tombstone, nor changes that of another tenant. */
  async markTombstone(
    tombstone: Tombstone,
    field: 'purgedAt' | 'erasedAt',
    at: string | undefined,
  ): Promise<void> {
    // Once the erasure has run, the purge cannot be taken back, so the users and their passwords go too.
    const removed = [...(at === undefined ? [field] : []), ...(field === 'erasedAt' ? ['#users'] : [])];
    const clauses = [
      ...(at === undefined ? [] : [`SET ${field} = :at`]),
      ...(removed.length === 0 ? [] : [`REMOVE ${removed.join(', ')}`]),
    ];
    // A later deletion moves the tombstone from the first key to the second.
    for (const Key of [tombstoneKey(tombstone.tenantId), formerTombstoneKey(tombstone)]) {
      const command = new UpdateCommand({
        TableName: this.table,
        Key,
        UpdateExpression: clauses.join(' '),
        ...(field === 'erasedAt' && { ExpressionAttributeNames: { '#users': 'users' } }),
        ConditionExpression: 'deletedAt = :deletedAt',
        ExpressionAttributeValues: { ':deletedAt': tombstone.deletedAt, ...(at && { ':at': at }) },
      });
      await callAws('dynamodb:UpdateItem', () =>
        this.client.send(command).catch((error: unknown) => {
          if (errorName(error) !== 'ConditionalCheckFailedException') throw error;
        }),
      );
    }
  }

  /**
   * The sort keys of the deleted tenant's manifests, certificates and stored API responses, including expired ones. Its
   * tombstone, operations, timeline and history are not among them. Strongly consistent.
   */
  async purgeableItems({ id, tombstone, incarnations }: PurgeTarget): Promise<string[]> {
    const keys: string[] = [];
    for (const kind of ['BACKUP#', 'CLIENT#', 'IDEMP#']) {
      const query = {
        TableName: this.table,
        KeyConditionExpression: 'PK = :tenant AND begins_with(SK, :kind)',
        ExpressionAttributeValues: { ':tenant': tenantKey(tombstone.tenantId).PK, ':kind': kind },
        ConsistentRead: true,
      };
      await callAws('dynamodb:Query', async () => {
        for await (const { Items = [] } of paginateQuery({ client: this.client }, query)) {
          const own = Items.filter((item) =>
            kind === 'BACKUP#' ? isWithin(incarnations, item.incarnation) : item.id === id,
          );
          keys.push(...own.map(({ SK }) => SK));
        }
      });
    }
    return keys;
  }

  async removeItem(tenantId: string, SK: string): Promise<void> {
    const command = new DeleteCommand({ TableName: this.table, Key: { ...tenantKey(tenantId), SK } });
    await callAws('dynamodb:DeleteItem', () => this.client.send(command));
  }
}
