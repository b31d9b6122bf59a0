// The store's contract on a DynamoDB that shares no code with the local cloud's: moto, or the one at DYNAMODB_PORT.

import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { CreateTableCommand, DynamoDBClient, ListTablesCommand } from '@aws-sdk/client-dynamodb';
import { GetCommand } from '@aws-sdk/lib-dynamodb';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { DynamoTenantStore } from '../../lambdas/adapters/dynamo-tenant-store.ts';
import { tenantStoreContract } from '../contracts/tenant-store.ts';
import { freePort } from '../e2e/support/cloud/free-port.ts';
import { until } from '../e2e/support/cloud/until.ts';
import { tenantTable } from '../local/services/tenant-table.ts';
import { pythonWith } from '../python.ts';

const port = process.env.DYNAMODB_PORT ?? (await freePort());
const connect = () =>
  new DynamoDBClient({
    endpoint: `http://127.0.0.1:${port}`,
    region: 'us-east-1',
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
  });
let moto: ReturnType<typeof spawn> | undefined;

/**
 * Serves one request at a time. `moto_server` has a thread for each (moto/server.py), and moto's DynamoDB takes no lock
 * between a condition and its write, so two conditional writes that exclude each other could both succeed.
 */
const serialServer = `
from moto.server import DomainDispatcherApplication, create_backend_app, run_simple
run_simple("127.0.0.1", ${port}, DomainDispatcherApplication(create_backend_app), threaded=False)
`;

beforeAll(async () => {
  if (process.env.DYNAMODB_PORT === undefined) {
    const programs = await pythonWith('test/second-dynamodb/requirements.txt', '.cache/moto/python');
    moto = spawn(join(programs, 'python'), ['-c', serialServer], {
      env: { AWS_EC2_METADATA_DISABLED: 'true' },
      stdio: 'ignore',
    });
  }
  await until('DynamoDB to answer', () => connect().send(new ListTablesCommand({})));
});
afterAll(() => void moto?.kill());

async function createTable(): Promise<string> {
  const { TimeToLiveSpecification: _ttl, ...layout } = tenantTable;
  const TableName = randomUUID();
  await connect().send(new CreateTableCommand({ ...layout, TableName, BillingMode: 'PAY_PER_REQUEST' }));
  return TableName;
}

test('the judge refuses a request with a reserved word', async () => {
  const request = {
    TableName: await createTable(),
    Key: { PK: 'a', SK: 'b' },
    ProjectionExpression: 'status',
  };
  await expect(connect().send(new GetCommand(request))).rejects.toThrow(/reserved keyword/);
});

tenantStoreContract(async () => {
  let now = new Date('2026-11-22T10:00:00Z');
  const clock = { now: () => now, sleep: async () => {} };
  return {
    store: new DynamoTenantStore({ tableName: await createTable(), clock, client: connect() }),
    setNow: (next) => {
      now = next;
    },
  };
});
