import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { clientDefaults } from '../../../../lambdas/adapters/aws-errors.ts';
import { DynamoPendingEvents } from '../../../../lambdas/adapters/dynamo-pending-events.ts';
import { DynamoTenantStore } from '../../../../lambdas/adapters/dynamo-tenant-store.ts';
import { eventBridgeSink } from '../../../../lambdas/adapters/eventbridge-sink.ts';
import {
  eventDetailSchema,
  operationEvent,
} from '../../../../lambdas/features/5-oversight/notification/event.ts';
import { publishEvents } from '../../../../lambdas/features/5-oversight/notification/steps.ts';
import type { Operation } from '../../../../lambdas/model/operation.ts';
import type { Team } from '../../../../lambdas/model/team.ts';
import { createModule } from '../../../../local/services/dynamodb/index.ts';
import { startCloud, type TestCloud } from '../../../local/services/cloud.ts';
import { tenantTable } from '../../../local/services/tenant-table.ts';

let cloud: TestCloud;
let tables = 0;
beforeAll(async () => {
  cloud = await startCloud(createModule);
});
afterAll(() => cloud.stop());

const at = new Date().toISOString();
const running: Operation = {
  operationId: 'op1',
  tenantId: 'acme',
  kind: 'recover',
  state: 'running',
  requestedBy: 'etcd-nanny',
  createdAt: at,
  updatedAt: at,
  message: 'Done.',
  steps: [],
};
const finished: Operation = { ...running, state: 'succeeded', endedAt: at };

async function publisher(teams: Team[] = []) {
  const { ref: tableName } = await cloud.provision(
    'AWS::DynamoDB::GlobalTable',
    `Events${++tables}`,
    tenantTable,
  );
  let nowMs = Date.parse(at);
  const clock = { now: () => new Date(nowMs), sleep: async () => {} };
  const store = new DynamoTenantStore({
    tableName,
    clock,
    client: new DynamoDBClient({ ...cloud.client, maxAttempts: clientDefaults.maxAttempts }),
  });
  const pending = new DynamoPendingEvents({
    tableName,
    client: new DynamoDBClient({ ...cloud.client, maxAttempts: clientDefaults.maxAttempts }),
  });
  const [sent, refused] = [[] as object[], new Set<string>()];
  const sink = {
    async publish(_source: string, type: string, raw: object) {
      const detail = eventDetailSchema.parse(raw);
      if (refused.has(detail.operationId)) throw new Error('refused');
      sent.push({ type, ...detail });
    },
  };
  const run = (afterMs = 120_000) => {
    nowMs += afterMs;
    return publishEvents({ deployment: 'd', store, pending, sink, clock, teams }, new Date(nowMs + 1));
  };
  return { store, sent, refused, run };
}

test('an operation has one event, with its loss, even if it is closed twice and two functions publish', async () => {
  const { store, sent, run } = await publisher();
  await store.putOperation(running);
  expect(await run()).toBe(0);
  const discarded = {
    extent: 'known',
    afterRevision: 7,
    lastRevision: 9,
    revisions: 2,
    since: at,
    until: at,
  } as const;
  await store.appendEvent({
    eventId: 'e1',
    tenantId: 'acme',
    operationId: 'op1',
    at,
    kind: 'done',
    message: '',
    discarded,
  });
  await store.putOperation(finished);
  await Promise.all([run(), run(0)]);
  await store.putOperation(finished);
  expect([await run(), await run()]).toEqual([1, 0]);
  expect(sent).toMatchObject([
    { type: 'Recovery Ended', version: 1, writesLost: true, discarded: [discarded] },
  ]);
  expect(await store.getOperation('acme', 'op1')).toEqual(finished);
});

test('an event that fails holds up no other, and is published later', { tags: 'exhaustive' }, async () => {
  const { store, sent, refused, run } = await publisher();
  for (let n = 1; n <= 27; n++) await store.putOperation({ ...finished, operationId: `op${n}` });
  refused.add('op1');
  await expect(run()).rejects.toThrow('1 event will be tried again: refused');
  expect(sent).toHaveLength(26);
  refused.clear();
  await run();
  expect(sent.slice(26)).toMatchObject([{ operationId: 'op1' }]);
});

const eventFor = (operation: Partial<Operation>, tenant?: object) =>
  operationEvent(
    { ...finished, ...operation },
    { deployment: 'd', tenant: tenant as never, labels: {}, discarded: [] },
  );

test.each([
  ['Operation Ended', false, {}],
  ['Restore Ended', false, { restore: { operationId: 'op1' } }],
  ['Failover Ended', false, { origin: { operationId: 'op1', estimate: { isComplete: true } } }],
  ['Failover Ended', true, { origin: { operationId: 'op1', estimate: { isComplete: false } } }],
])('a creation may be %s, with writesLost %s', (type, writesLost, tenant) => {
  expect(eventFor({ kind: 'create' }, tenant)).toMatchObject({ type, detail: { writesLost } });
});

test("the summary stays text in an input transformer's JSON and in Slack", () => {
  const { summary } = eventFor({ state: 'failed', message: 'a "b" \\ \n<!channel>' }).detail;
  expect(JSON.parse(`"${summary}"`)).toMatch(/^acme: recovery failed\. a 'b'[^<>]+$/);
});

test('an entry that EventBridge does not accept is a failure, although the call succeeds', async () => {
  const client = { send: async () => ({ FailedEntryCount: 1, Entries: [{ ErrorCode: 'InternalFailure' }] }) };
  await expect(eventBridgeSink(client as never).publish('s', 't', {})).rejects.toThrow('InternalFailure');
});

test("an event has the labels of the tenant's team", async () => {
  const labels = { team: 'payments' };
  const { store, sent, run } = await publisher([{ name: 'a', prefix: 'a', limits: {}, labels }]);
  await store.putOperation(finished);
  await run();
  expect(sent).toMatchObject([{ labels }]);
});
