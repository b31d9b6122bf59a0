import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Operation } from '../../lambdas/model/operation.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { everythingGone } from './support/cloud/gone.ts';
import { inPool } from './support/cloud/pool.ts';
import { askAws, problemsOf, type Truth } from './support/cloud/truth.ts';
import { until } from './support/cloud/until.ts';

/**
 * The function dies before and after each AWS call that it makes; at reads only before, because they change nothing. Of
 * calls that are repeated, only some are tried: test/lambdas/features/creation/create-crash.test.ts tries all of them, in virtual time.
 * Each death has a tenant of its own, and its fault rule matches only events of that tenant. So many run side by side
 * and wait at the same time for the leases that dead functions still hold.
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

type When = 'crash-before' | 'crash-after';
type FunctionName = 'create' | 'join';
interface Point {
  readonly function: FunctionName;
  readonly operation: string;
  readonly nth: number;
  readonly when: When;
  readonly members: number;
}
type Counts = Readonly<Record<string, number>>;

/**
 * How often these are called depends on how fast the members come up, and for Decrypt on how many of Lambda's workers
 * take part. All others are called equally often each time.
 */
const repeated = new Set([
  'GetItem',
  'PutItem',
  'UpdateItem',
  'GetOperation',
  'DescribeTasks',
  'ListTasks',
  'ListInstances',
  'SendMessage',
  'Decrypt',
]);
/**
 * Repeated calls that write. A death at a repeated read has the same effect as one at the write before or after it; a
 * death at a write has no such equivalent.
 */
const writes = new Set(['PutItem', 'UpdateItem', 'SendMessage']);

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

/** Calls that change nothing. */
const isRead = (operation: string): boolean => /^(Get|Describe|List|Decrypt)/.test(operation);
/** The points before and after a call. A read changes nothing, so it has only the one before. */
const around = (point: Omit<Point, 'when'>): Point[] => {
  const times: readonly When[] = isRead(point.operation) ? ['crash-before'] : ['crash-before', 'crash-after'];
  return times.map((when) => ({ ...point, when }));
};
const upTo = (last: number, first = 1): number[] =>
  Array.from({ length: Math.max(0, last - first + 1) }, (_, index) => first + index);

/** Positions in a sequence of calls: the first, the last, and others spaced evenly between them. */
const someOf = (count: number, most = 3): number[] =>
  count <= most
    ? upTo(count)
    : upTo(most).map((place) => 1 + Math.round(((place - 1) * (count - 1)) / (most - 1)));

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

let number = 0;
/** Runs one create with one crash. */
async function die(point: Point): Promise<{ hit: boolean; problems: string[] }> {
  number += 1;
  const tenantId = `crash-${String(number).padStart(4, '0')}`;
  const { operation, nth, when } = point;
  const { faults } = cloud.cloud;
  const rule = faults.add({
    match: { function: point.function, event: tenantId, operation, nth },
    action: { type: when },
  });
  const wanted = await startCreate(tenantId, point.members);
  const problems = await converged(wanted, point.members);
  const hit = faults.rules().some(({ id, struck }) => id === rule && struck === 1);
  const made = countCalls(point.function, tenantId)[operation] ?? 0;
  if (!hit && !repeated.has(operation)) problems.push('it did not die');
  if (!hit && made >= nth) problems.push(`it did not die, though it called ${operation} ${made} times`);
  await remove(tenantId);
  await patiently(
    `the tasks of ${tenantId} to stop`,
    async () => (await aws.tasks('RUNNING', tenantId)).length === 0,
  );
  return { hit, problems };
}

const nameOf = ({ when, operation, nth, members, function: name }: Point): string =>
  `${name} of ${members}, ${when} ${operation} ${nth}`;

/** All points, each with a tenant of its own. */
async function dieAtAll(points: readonly Point[]): Promise<{ hit: number; missed: string[] }> {
  cloud.cloud.faults.messages = { duplicate: false, delaySeconds: 0, retryAfterSeconds };
  const [failures, missed] = [[] as string[], [] as string[]];
  let hits = 0;
  // First the points whose effect no other point has.
  const rank = ({ operation }: Point) => (repeated.has(operation) ? (writes.has(operation) ? 1 : 2) : 0);
  const queue = [...points].sort((a, b) => rank(a) - rank(b));
  await inPool(queue, tenantsAtOnce, async (point) => {
    const { hit, problems } = await die(point);
    if (problems.length > 0) failures.push(`${nameOf(point)}: ${problems.join('; ')}`);
    console.log(`${nameOf(point)}: ${hit ? 'died' : 'was done before'}; ${queue.length} to go`, ...problems);
    if (hit) hits += 1;
    else missed.push(nameOf(point));
  });
  expect(failures).toEqual([]);
  return { hit: hits, missed };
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
  'a create function that dies at any AWS call still creates one healthy cluster and leaves nothing behind',
  async () => {
    // Calls that a create of one member makes are tried with one member, the others with three. The first and the last
    // call of each kind are tried with three as well.
    const points = Object.entries(clean.create[3]).flatMap(([operation, count]) => {
      const single = Math.min(count, clean.create[1][operation] ?? 0);
      const point = { function: 'create', operation } as const;
      if (repeated.has(operation)) {
        return someOf(count).flatMap((nth, place) =>
          around({ ...point, nth, members: nth <= single && place % 2 === 0 ? 1 : 3 }),
        );
      }
      const again = upTo(single).filter((nth) => nth === 1 || nth === count);
      return [
        ...[...again, ...upTo(count, single + 1)].flatMap((nth) => around({ ...point, nth, members: 3 })),
        ...upTo(single).flatMap((nth) => around({ ...point, nth, members: 1 })),
      ];
    });
    expect(points.length).toBeGreaterThan(30);
    const { hit, missed } = await dieAtAll(points);
    console.log(
      `create died ${hit} times and always came to the same end; ${missed.length} creates were done before`,
    );
    console.log(missed.join('\n'));
    expect(hit).toBeGreaterThan(points.length / 2);
  },
  stormMs,
);

test(
  'a join function that dies at any AWS call still lets a healthy cluster form',
  async () => {
    const points = Object.entries(clean.join[1]).flatMap(([operation, count]) => [
      ...upTo(count).flatMap((nth) => around({ function: 'join', operation, nth, members: 1 })),
      ...(writes.has(operation) ? upTo(Math.min(3, clean.join[3][operation] ?? 0)) : []).flatMap((nth) =>
        around({ function: 'join', operation, nth, members: 3 }),
      ),
    ]);
    expect(points.length).toBeGreaterThan(10);
    const { hit, missed } = await dieAtAll(points);
    console.log(`join died ${hit} times; not reached: ${missed.join(', ') || 'none'}`);
    expect(hit).toBeGreaterThan(points.length / 2);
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
