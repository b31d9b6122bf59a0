import { AwsError } from '../../aws/service.ts';
import type { Dynalite } from './dynalite.ts';

export interface RestoreTableInput {
  readonly SourceTableName?: string;
  readonly TargetTableName?: string;
  readonly UseLatestRestorableTime?: boolean;
}

type Described = { Table: { KeySchema: { AttributeName: string }[]; TableStatus: string } };
type Scanned = { Items: object[]; LastEvaluatedKey?: object };

/**
 * RestoreTableToPointInTime. Like AWS, it always makes a new table. The local cloud keeps no history, so it can only
 * restore the present, and the new table has no secondary indexes.
 */
export async function restoreTable(
  dynalite: Pick<Dynalite, 'call'>,
  input: RestoreTableInput,
): Promise<object> {
  const { SourceTableName: TableName, TargetTableName: target, UseLatestRestorableTime: isLatest } = input;
  if (!isLatest)
    throw new AwsError('InvalidRestoreTimeException', 'The local cloud restores only the latest time.');
  const describe = async (name: string | undefined) =>
    ((await dynalite.call('DescribeTable', { TableName: name })) as Described).Table;
  const { KeySchema } = await describe(TableName);
  const created = await dynalite.call('CreateTable', {
    TableName: target,
    KeySchema,
    AttributeDefinitions: KeySchema.map(({ AttributeName }) => ({ AttributeName, AttributeType: 'S' })),
    BillingMode: 'PAY_PER_REQUEST',
  });
  while ((await describe(target)).TableStatus !== 'ACTIVE') {
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  for (let start = {}; ; ) {
    const { Items, LastEvaluatedKey } = (await dynalite.call('Scan', { TableName, ...start })) as Scanned;
    for (const Item of Items) await dynalite.call('PutItem', { TableName: target, Item });
    if (LastEvaluatedKey === undefined) return created;
    start = { ExclusiveStartKey: LastEvaluatedKey };
  }
}
