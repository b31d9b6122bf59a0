import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Operation } from '../../lambdas/model/operation.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { everythingGone } from './support/cloud/gone.ts';
import { inPool } from './support/cloud/pool.ts';
import { askAws, problemsOf, type Truth } from './support/cloud/truth.ts';
import { until } from './support/cloud/until.ts';

/**
 * The create function dies before and after the calls that make something in AWS, so that the real adapters have to
 * repeat them safely. test/lambdas/features/creation/create-crash.test.ts tries every call of create, join and the sweep,
 * in virtual time. Each death has a tenant of its own, and its fault rule matches only events of that tenant. So several
 * run side by side and wait at the same time for the leases that dead functions still hold.
 *
 * Time lapse: a failed message comes back after one second (`retryAfterSeconds`) instead of the queue's six minutes.
 * The leases last as long as on AWS.
 */
const retryAfterSeconds = 1;
/** One thread of the local cloud answers all AWS calls. With more tenants it falls behind, and functions time out. */
const tenantsAtOnce = { most: 3, least: 2 };
/** A request that a busy machine did not answer in time is sent again: all requests here may be repeated. */
const patienceMs = 280_000;
/** Most of the time is spent waiting for leases and CPU. */
const stormMs = 1_500_000;
const patiently = <T>(what: string, call: () => Promise<T>) => until(what, call, { deadlineMs: patienceMs });

type FunctionName = 'create' | 'join';
type Counts = Readonly<Record<string, number>>;

const deaths = ['Encrypt', 'CreateService', 'RunTask', 'RegisterInstance'].flatMap((operation) =>
  (['crash-before', 'crash-after'] as const).map((when) => ({ operation, when })),
);

let cloud: TestCloud;
let aws: Truth;
const clean: Record<FunctionName, Record<1 | 3, Counts>> = {
  create: { 1: {}, 3: {} },
  join: { 1: {}, 3: {} },
};

beforeAll(async () => {
  cloud = await testCloud();
  aws = askAws(cloud);
  // The first tenant warms the functions up, so that the creates recorded afterwards make as few calls as possible.
  await cloud.create('warm-up', { members: 1 });
  for (const members of [1, 3] as const) {
    const tenantId = `clean-${members}`;
    await cloud.create(tenantId, { members });
    clean.create[members] = countCalls('create', tenantId);
    clean.join[members] = countCalls('join', tenantId);
  }
});
afterAll(async () => {
  aws?.close();
  await cloud?.dispose();
});

function countCalls(name: FunctionName, tenantId: string): Counts {
  const counts: Record<string, number> = {};
  for (const { operation } of cloud.cloud.faults.calls({ function: name, event: tenantId }))
    counts[operation] = (counts[operation] ?? 0) + 1;
  return counts;
}

const pathOf = (tenantId: string) => `/v1/tenants/${tenantId}`;

const startCreate = async (tenantId: string, members: number): Promise<Operation> => {
  const body = { spec: { members } };
  const { operation } = await patiently(`PUT of ${tenantId}`, () =>
    cloud.api.call<{ operation: Operation }>({ method: 'PUT', path: pathOf(tenantId), body }),
  );
  return operation;
};

/**
 * Waits until the tenant is available with no running operation, and all sources agree.
 * @returns the problems that are left at the deadline
 */
async function converged(operation: Operation, members: number): Promise<string[]> {
  let problems = ['the create has not ended'];
  const calm = until(
    `${operation.tenantId} to be as it should`,
    async () => {
      const tenant = await cloud.tenant(operation.tenantId);
      if (tenant.phase !== 'available' || tenant.operation !== null) {
        problems = [
          `phase ${tenant.phase}, operation ${tenant.operation?.state}: ${tenant.operation?.message}`,
        ];
        return false;
      }
      problems = await problemsOf(cloud, aws, operation, members);
      return problems.length === 0;
    },
    { deadlineMs: patienceMs, everyMs: 3_000 },
  );
  return calm.then(
    () => [],
    () => problems,
  );
}

const remove = (tenantId: string) =>
  patiently(`DELETE of ${tenantId}`, () =>
    cloud.api.call({ method: 'DELETE', path: pathOf(tenantId), query: { finalBackup: 'false' } }),
  );

/** Runs one create of three members with one crash. @returns the problems that it has left */
async function createWithCrash({ operation, when }: (typeof deaths)[number]): Promise<string[]> {
  const tenantId = `${when}-${operation.toLowerCase()}`;
  const { faults } = cloud.cloud;
  const rule = faults.add({
    match: { function: 'create', event: tenantId, operation, nth: 1 },
    action: { type: when },
  });
  const problems = await converged(await startCreate(tenantId, 3), 3);
  if (!faults.rules().some(({ id, struck }) => id === rule && struck === 1)) problems.push('it did not die');
  await remove(tenantId);
  await patiently(
    `the tasks of ${tenantId} to stop`,
    async () => (await aws.tasks('RUNNING', tenantId)).length === 0,
  );
  return problems.map((problem) => `${when} ${operation}: ${problem}`);
}

test('a clean create calls exactly what its members need', () => {
  for (const members of [1, 3] as const) {
    const { create, join } = { create: clean.create[members], join: clean.join[members] };
    expect(create).toMatchObject({
      RunTask: members,
      RegisterInstance: members,
      CreateService: 1,
      Encrypt: 2,
    });
    // Each worker decrypts the tenant's key once, and any worker may get the next message (AWS Lambda Operator Guide,
    // "Implementing statelessness in functions").
    const decrypting = cloud.cloud.faults
      .calls({ function: 'create', event: `clean-${members}` })
      .filter(({ operation }) => operation === 'Decrypt')
      .map(({ invocation }) => invocation);
    expect(decrypting).not.toEqual([]);
    expect(decrypting).toEqual([...new Set(decrypting)]);
    expect(join).toMatchObject({ DescribeTasks: expect.any(Number), Decrypt: expect.any(Number) });
  }
  console.log('calls of a clean create', JSON.stringify(clean));
});

test(
  'a create function that dies at a call to AWS still creates one healthy cluster and leaves nothing behind',
  async () => {
    cloud.cloud.faults.messages = { duplicate: false, delaySeconds: 0, retryAfterSeconds };
    const problems: string[] = [];
    await inPool(
      [...deaths],
      tenantsAtOnce,
      async (death) => void problems.push(...(await createWithCrash(death))),
    );
    expect(problems).toEqual([]);
  },
  stormMs,
);

test('a create produces one healthy cluster although every SQS message comes late and twice', async () => {
  cloud.cloud.faults.clear();
  cloud.cloud.faults.messages = { duplicate: true, delaySeconds: 2, retryAfterSeconds };
  const creates = await Promise.all(['doubled-1', 'doubled-2'].map((tenantId) => startCreate(tenantId, 3)));
  const problems = await Promise.all(creates.map((operation) => converged(operation, 3)));
  expect(problems.flat()).toEqual([]);
  await Promise.all(creates.map(({ tenantId }) => remove(tenantId)));
});

test('all tenants deleted: no task, process, disk, DNS record or tenant record is left, and no message was dead-lettered', async () => {
  cloud.cloud.faults.clear();
  cloud.cloud.faults.messages = { duplicate: false, delaySeconds: 0, retryAfterSeconds };
  await Promise.all(['warm-up', 'clean-1', 'clean-3'].map(remove));
  await everythingGone(cloud, aws);
});
