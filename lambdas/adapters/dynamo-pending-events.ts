import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import {
  DynamoDBDocumentClient,
  GetCommand,
  PutCommand,
  QueryCommand,
  UpdateCommand,
} from '@aws-sdk/lib-dynamodb';
import type { PendingEvent, PendingEvents } from '../engine/ports/events.ts';
import type { Operation } from '../model/operation.ts';
import { callAws, dynamoDefaults, errorName } from './aws-errors.ts';
import { eventsPartition, idIn, operationKey, tenantIdOf, tenantKey } from './dynamo-items.ts';

const receiptSeconds = 30 * 86_400;

const receiptOf = ({ tenantId, operationId, state }: Operation) => ({
  PK: tenantKey(tenantId).PK,
  SK: `PUBLISHED#${operationId}#${state}`,
});

/**
 * An operation that has ended is in the due index until its event is published.
 *
 * | method | AWS actions | resource |
 * |---|---|---|
 * | due | dynamodb:Query | table/index/due |
 * | claim, remove | dynamodb:UpdateItem | table |
 * | wasPublished, notePublished | dynamodb:GetItem, dynamodb:PutItem | table |
 */
export class DynamoPendingEvents implements PendingEvents {
  readonly #client: DynamoDBDocumentClient;
  readonly #table: string;

  constructor({ tableName, client }: { tableName: string; client?: DynamoDBClient }) {
    this.#client = DynamoDBDocumentClient.from(client ?? new DynamoDBClient(dynamoDefaults));
    this.#table = tableName;
  }

  async due(now: Date, limit: number): Promise<PendingEvent[]> {
    const command = new QueryCommand({
      TableName: this.#table,
      IndexName: 'due',
      KeyConditionExpression: 'duePK = :due AND nextCheckAt <= :now',
      ExpressionAttributeValues: { ':due': eventsPartition, ':now': now.toISOString() },
      Limit: limit,
    });
    const { Items = [] } = await callAws('dynamodb:Query', () => this.#client.send(command));
    return Items.map((item) => ({
      tenantId: tenantIdOf(item),
      operationId: idIn('OP', item),
      dueAt: item.nextCheckAt,
    }));
  }

  async claim(event: PendingEvent, until: Date): Promise<PendingEvent | undefined> {
    const next = until.toISOString();
    return (await this.#update(event, 'SET nextCheckAt = :next', { ':next': next }))
      ? { ...event, dueAt: next }
      : undefined;
  }

  async remove(claimed: PendingEvent): Promise<void> {
    await this.#update(claimed, 'REMOVE duePK, nextCheckAt');
  }

  async wasPublished(operation: Operation): Promise<boolean> {
    const command = new GetCommand({
      TableName: this.#table,
      Key: receiptOf(operation),
      ConsistentRead: true,
    });
    return (await callAws('dynamodb:GetItem', () => this.#client.send(command))).Item !== undefined;
  }

  async notePublished(operation: Operation): Promise<void> {
    const expiresAt = Math.floor(Date.parse(operation.endedAt!) / 1000) + receiptSeconds;
    const command = new PutCommand({ TableName: this.#table, Item: { ...receiptOf(operation), expiresAt } });
    await callAws('dynamodb:PutItem', () => this.#client.send(command));
  }

  /** @returns false if the entry has changed */
  #update(event: PendingEvent, expression: string, values = {}): Promise<boolean> {
    const command = new UpdateCommand({
      TableName: this.#table,
      Key: operationKey(event.tenantId, event.operationId),
      UpdateExpression: expression,
      ConditionExpression: 'nextCheckAt = :seen',
      ExpressionAttributeValues: { ...values, ':seen': event.dueAt },
    });
    return callAws('dynamodb:UpdateItem', async () => {
      try {
        await this.#client.send(command);
        return true;
      } catch (error) {
        if (errorName(error) === 'ConditionalCheckFailedException') return false;
        throw error;
      }
    });
  }
}
