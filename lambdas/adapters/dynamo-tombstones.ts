import {
  DeleteCommand,
  type DynamoDBDocumentClient,
  GetCommand,
  PutCommand,
  QueryCommand,
} from '@aws-sdk/lib-dynamodb';
import { toStored } from '../../contracts/lib/unknown-fields.ts';
import { type Tombstone, tombstoneSchema } from '../model/tombstone.ts';
import { callAws, errorName } from './aws-errors.ts';
import { formerTombstoneKey, type ParseItem, tombstoneItem, tombstoneKey } from './dynamo-items.ts';

/**
 * Tombstones of deleted tenants. The newest one of a name has the key `GRAVE`, where older releases look for it. When a
 * later tenant of the name is deleted, the older tombstone moves to an item of its own.
 */
export interface TombstonesTable {
  readonly client: DynamoDBDocumentClient;
  readonly table: string;
  readonly parse: ParseItem;
}

export async function putTombstone(tombstones: TombstonesTable, tombstone: Tombstone): Promise<void> {
  const { client, table } = tombstones;
  const put = async (Item: Record<string, unknown>): Promise<void> => {
    await callAws('dynamodb:PutItem', () => client.send(new PutCommand({ TableName: table, Item })));
  };
  const last = await lastTombstone(tombstones, tombstone.tenantId);
  if (last !== undefined && last.id !== tombstone.id && last.deletedAt > tombstone.deletedAt)
    return put(tombstoneItem(toStored(tombstoneSchema, tombstone), formerTombstoneKey(tombstone)));
  // If the function ends between the two writes, the older tombstone is stored twice. listTombstones shows it once.
  if (last !== undefined && last.id !== tombstone.id)
    await put(tombstoneItem(toStored(tombstoneSchema, last), formerTombstoneKey(last)));
  await put(tombstoneItem(toStored(tombstoneSchema, tombstone)));
}

export async function lastTombstone(
  { client, table, parse }: TombstonesTable,
  tenantId: string,
): Promise<Tombstone | undefined> {
  const command = new GetCommand({ TableName: table, Key: tombstoneKey(tenantId), ConsistentRead: true });
  const { Item } = await callAws('dynamodb:GetItem', () => client.send(command));
  return Item && parse(tombstoneSchema, Item);
}

export async function listTombstones(
  { client, table, parse }: TombstonesTable,
  tenantId: string,
): Promise<Tombstone[]> {
  const { PK, SK } = tombstoneKey(tenantId);
  const command = new QueryCommand({
    TableName: table,
    KeyConditionExpression: 'PK = :pk AND begins_with(SK, :sk)',
    ExpressionAttributeValues: { ':pk': PK, ':sk': SK },
    ConsistentRead: true,
  });
  const { Items = [] } = await callAws('dynamodb:Query', () => client.send(command));
  const found = Items.map((item) => parse(tombstoneSchema, item));
  const each = new Map(found.map((tombstone) => [tombstone.id ?? tombstone.deletedAt, tombstone]));
  return [...each.values()].sort((a, b) => (a.deletedAt < b.deletedAt ? 1 : -1));
}

/** Does nothing if the tombstone is gone. The tombstone of a later tenant of the same name stays. */
export async function removeTombstone(
  { client, table }: TombstonesTable,
  tombstone: Tombstone,
): Promise<void> {
  const remove = (Key: Record<string, string>) =>
    new DeleteCommand({
      TableName: table,
      Key,
      ConditionExpression: 'deletedAt = :deletedAt',
      ExpressionAttributeValues: { ':deletedAt': tombstone.deletedAt },
    });
  for (const key of [formerTombstoneKey(tombstone), tombstoneKey(tombstone.tenantId)]) {
    await callAws('dynamodb:DeleteItem', async () => {
      try {
        await client.send(remove(key));
      } catch (error) {
        if (errorName(error) !== 'ConditionalCheckFailedException') throw error;
      }
    });
  }
}
