import type { ECSClient, RunTaskCommandInput } from '@aws-sdk/client-ecs';
import type { SQSClient } from '@aws-sdk/client-sqs';
import { describe, expect, it } from 'vitest';
import { memberNameSchema, tenantIdSchema } from '../../contracts/spec/names.ts';
import { userLimits } from '../../contracts/spec/users.ts';
import { mostEntries } from '../../contracts/wire/refused-clients.ts';
import { operationItem, tenantItem } from '../../lambdas/adapters/dynamo-items.ts';
import { EcsTaskRuntime } from '../../lambdas/adapters/ecs-task-runtime.ts';
import { SqsDispatcher } from '../../lambdas/adapters/sqs-dispatcher.ts';
import { controllerNames } from '../../lambdas/model/controller-name.ts';
import type { Operation } from '../../lambdas/model/operation.ts';
import { keptTextLength } from '../../lambdas/model/part.ts';
import { type TenantRecord, tenantRecordSchema } from '../../lambdas/model/record/tenant.ts';
import {
  maxMarks,
  maxOthersBytes,
  maxRemembered,
  maxRequestsBytes,
  maxWaiting,
} from '../../lambdas/model/record/users.ts';
import { openJournal } from '../../lambdas/reconciler/journal.ts';
import { testCell } from '../contracts/cell.ts';
import { tenantRecord } from '../contracts/tenant-record.ts';
import { itemBytes, largest } from './largest.ts';

/** Limits of AWS, and the largest values that this project's own code makes. Numbers: docs/development/limits.md. */
const longestTenant = `a${'b'.repeat(38)}`;
const memberName = 'mabcdefgh';

it('the names in these tests are as long as the API allows', () => {
  expect(tenantIdSchema.safeParse(longestTenant).success).toBe(true);
  expect(tenantIdSchema.safeParse(`${longestTenant}c`).success).toBe(false);
  expect(memberNameSchema.safeParse(memberName).success).toBe(true);
});

describe('RunTask', () => {
  const cell = testCell({ id: 'c8', containerName: 'member' });

  async function sent(volume: 'ebs' | 'ephemeral'): Promise<RunTaskCommandInput> {
    let input: RunTaskCommandInput | undefined;
    const client = {
      send: async (command: { input: RunTaskCommandInput }) => {
        input = command.input;
        return { tasks: [{ taskArn: 'arn' }] };
      },
    } as unknown as ECSClient;
    await new EcsTaskRuntime({ client }).launch({
      cell,
      tenantId: longestTenant,
      memberName,
      zone: 'us-east-1a',
      size: 'xlarge',
      storageGiB: 200,
      volume,
      keepDisk: true,
      work: { snapshotId: 'snap-0123456789abcdef0' },
    });
    return input!;
  }

  it.each(['ebs', 'ephemeral'] as const)(
    'of the longest names stays within every limit (%s)',
    async (volume) => {
      const {
        overrides,
        clientToken = '',
        startedBy = '',
        tags = [],
        volumeConfigurations = [],
      } = await sent(volume);
      expect(JSON.stringify(overrides).length).toBeLessThanOrEqual(8192);
      expect(clientToken.length).toBeLessThanOrEqual(64);
      expect(clientToken).toMatch(/^[!-~]+$/);
      expect(startedBy.length).toBeLessThanOrEqual(128);
      for (const list of [
        tags,
        ...volumeConfigurations.map(
          ({ managedEBSVolume }) => managedEBSVolume?.tagSpecifications?.[0]?.tags ?? [],
        ),
      ]) {
        expect(list.length).toBeGreaterThan(0);
        // ECS adds two tags of its own to volumes.
        expect(list.length).toBeLessThanOrEqual(48);
        for (const { key = '', value = '' } of list) {
          expect(key.length).toBeLessThanOrEqual(128);
          expect(value.length).toBeLessThanOrEqual(256);
        }
      }
    },
  );

  it('the reason for a stopped task is cut to what StopTask accepts', async () => {
    let reason = '';
    const client = {
      send: async ({ input }: { input: { reason: string } }) => {
        reason = input.reason;
      },
    } as unknown as ECSClient;
    await new EcsTaskRuntime({ client }).stop(cell, 'arn', 'x'.repeat(2_000));
    expect(reason).toHaveLength(255);
  });
});

describe('items of the table (400 KB, less what a write adds)', () => {
  const limit = 400 * 1024;
  /**
   * `text`: certificates and messages of AWS are no longer. `entries`: five voters, a surge learner, a member that
   * leaves, and the tasks of a zone that died.
   */
  const options = { text: 1_000, entries: 12 };

  it('the largest possible tenant fits into one item', async () => {
    const record = largest(tenantRecordSchema, options) as TenantRecord;
    // At most one deferred operation is a resize (`maxDeferred`), and no other kind changes these two lists.
    for (const fields of record.deferred!.slice(1).flatMap(({ before, wanted }) => [before!, wanted!])) {
      delete fields.clientCas;
      delete fields.dnsNames;
    }
    // Texts that their writers cut, ULIDs, and the names of buckets, which have at most 63 characters (S3 User Guide).
    const cut = (text: string) => text.slice(0, keptTextLength);
    for (const entry of record.handover.setAside) entry.problem = cut(entry.problem);
    for (const { found } of record.handover.listing.disks) found.problem = cut(found.problem);
    const { replaceRequests } = record.membership;
    for (const name in replaceRequests) replaceRequests[name] = cut(replaceRequests[name]);
    for (const entry of record.deferred) entry.operationId = 'x'.repeat(26);
    for (const { source } of record.handover.saved) source.madeOf.bucket = 'x'.repeat(63);
    const refused = {
      reason: 'x'.repeat(16),
      user: 'x'.repeat(64 * 4 + 3),
      address: 'x'.repeat(47),
      serialNumber: 'x'.repeat(40),
    };
    record.health.refusedClients = Array(mostEntries).fill({
      ...record.health.refusedClients[0],
      ...refused,
    });
    // The limits of the users are not visible in their schemas.
    const names = Array.from({ length: userLimits.count }, (_, at) => `u${at}`.padEnd(40, 'x'));
    const hashes = (length: number) => Array(length).fill(2 ** 32 - 1);
    record.spec.users = Object.fromEntries(names.map((name) => [name, {}]));
    record.users = {
      ...record.users,
      passwords: Object.fromEntries(
        names.slice(0, userLimits.passwords).map((name) => [name, 'x'.repeat(60)]),
      ),
      declared: hashes(userLimits.count),
      offered: hashes(userLimits.count),
      removed: hashes(maxRemembered),
      foreign: hashes(maxRemembered),
      requests: [{ name: 'x'.repeat(maxRequestsBytes), sequence: 1, writes: [] }],
      openWatches: { ...record.users.openWatches, users: hashes(maxRemembered) },
      waiting: Array(maxWaiting).fill(record.users.waiting[0]),
      applied: {
        ...record.users.applied,
        logins: hashes(userLimits.count),
        withoutLogin: hashes(userLimits.count),
        marks: hashes(maxMarks),
        others: [{ name: 'x'.repeat(maxOthersBytes), roles: [], access: [] }],
      },
    };
    const item = tenantItem(tenantRecordSchema.parse(record));
    expect(Object.keys(record.members)).toHaveLength(12);
    expect(itemBytes(item)).toBeLessThan(limit);
    // A much smaller item would mean that the largest values were lost on the way.
    expect(itemBytes(item)).toBeGreaterThan(100_000);
  });

  it('an operation with 1,000 failed steps fits into one item', async () => {
    const stored: Operation[] = [];
    let second = 0;
    const clock = { now: () => new Date(Date.UTC(2026, 10, 22) + second++ * 10_000), sleep: async () => {} };
    const tenant = tenantRecord('acme', { operation: { operationId: '01OP', kind: 'scale' } });
    const journal = await openJournal(
      {
        store: {
          getOperation: async () => undefined,
          putOperation: async (operation) => void stored.push(operation),
          appendEvent: async () => {},
        },
        clock,
        ids: { ulid: () => '01ARZ3NDEKTSV4RRFFQ69G5FAV' },
        log: { info() {}, warn() {}, error() {} },
      },
      tenant,
    );
    for (let attempt = 0; attempt < 1_000; attempt++)
      journal.failed(`launch-member-${attempt}`, `${attempt} ${'x'.repeat(20_000)}`, clock.now());
    await journal.flush();
    expect(stored).toHaveLength(1_000);
    expect(itemBytes(operationItem(stored.at(-1)!))).toBeLessThan(limit);
  });
});

describe('SQS', () => {
  it('a reconcile message for the longest tenant is far below 256 KB, and no delay beyond 15 minutes is sent', async () => {
    const sent: string[] = [];
    const client = {
      send: async ({ input }: { input: { MessageBody: string } }) => void sent.push(input.MessageBody),
    } as unknown as SQSClient;
    const dispatcher = new SqsDispatcher({ queues: testCell().queues, client });
    for (const duty of controllerNames) await dispatcher.enqueue(longestTenant, duty, 900);
    for (const body of sent) expect(body.length).toBeLessThan(1024);
    await expect(dispatcher.enqueue(longestTenant, 'sweep', 901)).rejects.toThrow(RangeError);
  });
});
