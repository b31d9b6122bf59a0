import { DynamoDBClient, GetItemCommand, PutItemCommand, paginateScan } from '@aws-sdk/client-dynamodb';
import pMap from 'p-map';
import { answered, ask } from '../check/aws/ask.ts';
import { CannotCheck } from '../check/cannot-check.ts';
import { findDeployment } from '../check/deployed/deployment.ts';
import { readParts } from '../check/deployed/reader.ts';
import type { Api } from '../deployment/api.ts';
import { clientOf } from '../system/aws-access.ts';
import { UsageError } from '../system/errors.ts';
import type { CommandContext } from '../terminal/context.ts';

/**
 * Operations, events, the history of availability and issued certificates. Records and manifests come from the bucket instead: the control
 * plane would act on an outdated record as soon as it is in the table.
 */
const history = /^(OP|EVENT|HISTORY|CLIENT)#/;

/**
 * Copies the history that the deployment's table lacks from a restored table, with the caller's own AWS credentials. No
 * item is overwritten.
 * @param options.named only of these tenants; empty for all
 * @returns the number of items that were missing
 */
export async function copyMissingItems(
  { world, progress }: CommandContext,
  { target }: Api,
  { fromTable, dryRun, named }: { fromTable: string; dryRun: boolean; named: readonly string[] },
): Promise<number> {
  const access = { region: target.region, endpoint: target.awsEndpoint, credentials: target.credentials };
  const client = new DynamoDBClient(clientOf(access));
  try {
    const { stacks } = await findDeployment({ parts: readParts(access, world.now), url: target.url });
    const TableName = stacks.find(({ name }) => name.endsWith('-state'))?.outputs.TableName;
    if (TableName === fromTable)
      throw new UsageError(`${fromTable} is the deployment's own table. Name the restored one.`);
    const pages = paginateScan({ client }, { TableName: fromTable });
    const nextPage = () =>
      ask('dynamodb:Scan', () =>
        pages.next().catch((error: unknown) => {
          if (!answered(error, 'ResourceNotFoundException')) throw error;
          throw new CannotCheck(
            `there is no table ${fromTable} in ${target.region}`,
            'Check --from-table: aws dynamodb list-tables.',
          );
        }),
      );
    let [read, missing] = [0, 0];
    for (let page = await nextPage(); !page.done; page = await nextPage()) {
      const items = (page.value.Items ?? []).filter(
        ({ PK, SK }) =>
          history.test(SK?.S ?? '') &&
          (named.length === 0 || named.some((name) => PK?.S === `TENANT#${name}`)),
      );
      const wasMissing = await pMap(
        items,
        (Item) =>
          dryRun
            ? ask('dynamodb:GetItem', async () => {
                const found = await client.send(
                  new GetItemCommand({ TableName, Key: { PK: Item.PK!, SK: Item.SK! } }),
                );
                return found.Item === undefined;
              })
            : ask('dynamodb:PutItem', () =>
                client
                  .send(
                    new PutItemCommand({ TableName, Item, ConditionExpression: 'attribute_not_exists(PK)' }),
                  )
                  .then(() => true)
                  .catch((error: unknown): boolean => {
                    if (answered(error, 'ConditionalCheckFailedException')) return false;
                    throw error;
                  }),
              ),
        { concurrency: 16 },
      );
      read += page.value.Items?.length ?? 0;
      missing += wasMissing.filter(Boolean).length;
      progress(`${fromTable}: ${read} items read, ${missing} missing`);
    }
    return missing;
  } finally {
    client.destroy();
  }
}
