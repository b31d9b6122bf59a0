import { beforeEach, describe, expect, test } from 'vitest';
import type { WorkProgress } from '../../../contracts/wire/work-order.ts';
import { updateTenant } from '../../../lambdas/engine/update-tenant.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import type { WorkerTask } from '../../../lambdas/model/record/worker.ts';
import { simCell } from '../../fakes/sim/cell.ts';
import { isHealthy, World } from '../../fakes/sim/world.ts';

const csrs = { peer: 'csr', server: 'csr', admin: 'csr', client: 'csr' };
const name = 'mworker00';

let world: World;
let caller: { session: string; sourceIp: string };

const change = (mutate: (tenant: TenantRecord) => TenantRecord) =>
  world.store.get('acme').then((tenant) => updateTenant(world, tenant!, mutate));
const workNow = async (): Promise<WorkerTask | undefined> => (await world.store.get('acme'))!.work;
const join = (as = caller) =>
  world.callJoin('join', { tenantId: 'acme', memberName: name, csrs, hasData: false }, as);
const tell = (progress: WorkProgress, orderId = 'order-1', as = caller) =>
  world.callJoin('work', { tenantId: 'acme', memberName: name, orderId, progress }, as);
const done: WorkProgress = {
  state: 'done',
  result: { revision: 9, keys: 1, hash: 1, compactRevision: 0, replayed: 0, leases: 0, seconds: 1 },
};

beforeEach(async () => {
  world = new World();
  await world.createTenant('acme');
  await world.until(() => isHealthy(world, 'acme'));
  // The task runs without a simulated nanny: the test sends its requests.
  world.ecs.onRunning = () => undefined;
  const { taskArn } = await world.ecs.launch({
    cell: simCell,
    tenantId: 'acme',
    memberName: name,
    zone: 'us-east-1a',
    size: 'micro',
    storageGiB: 21,
    volume: 'ephemeral',
    work: {},
  });
  await world.settle(2);
  caller = { session: taskArn.split('/').at(-1)!, sourceIp: world.ecs.tasks.get(taskArn)!.ip };
  const work: WorkerTask = {
    name,
    purpose: 'drill',
    attempt: 1,
    order: {
      orderId: 'order-1',
      bucket: 'backups',
      etcdVersion: '3.6.18',
      source: { kind: 'full', key: 'k', sha256: 's', bytes: 1, revision: 9 },
    },
    zone: 'us-east-1a',
    requestedAt: world.clock.now().toISOString(),
    taskArn,
    launchedAt: world.clock.now().toISOString(),
  };
  const drill = { worker: name, backupId: 'b', revision: 9, hash: 1, witness: 'mabcdefgh' };
  await change((tenant) => ({ ...tenant, work, backups: { ...tenant.backups, drill } }));
});

describe('a worker that joins', () => {
  test('gets its order and certificates, and the record notes its address', async () => {
    expect(await join()).toMatchObject({
      status: 200,
      body: { answer: 'work', order: { orderId: 'order-1' }, certificates: { caBundle: expect.any(String) } },
    });
    expect((await workNow())?.ip).toBe(caller.sourceIp);
  });

  test('gets no certificate if it is another task than the recorded one', async () => {
    const [member] = Object.values((await world.store.get('acme'))!.members);
    const other = (member as { taskArn: string }).taskArn.split('/').at(-1)!;
    expect((await join({ ...caller, session: other })).status).toBe(403);
    expect((await join({ ...caller, sourceIp: '10.9.9.9' })).status).toBe(403);
    expect((await workNow())?.ip).toBeUndefined();
  });

  test('whose launch is recorded a moment late gets its work with the first call', async () => {
    await change(({ work, ...tenant }) => {
      const { taskArn: _, ...rest } = work!;
      return { ...tenant, work: rest };
    });
    const [answer] = await Promise.all([join(), world.settle(2)]);
    expect(answer.body).toMatchObject({ answer: 'work' });
  });

  test('is told to leave when its work has ended or is not wanted any more', async () => {
    await join();
    await tell(done);
    expect((await join()).body).toMatchObject({ answer: 'leave' });
    await change(({ work: _, ...tenant }) => tenant);
    expect((await join()).body).toMatchObject({ answer: 'leave' });
  });
});

describe('the progress that a worker reports', () => {
  const running = (bytes: number): WorkProgress => ({ state: 'running', phase: 'downloading', bytes });

  test('is noted in the record, within a phase at most every two seconds', async () => {
    await join();
    expect((await tell(running(1))).body).toEqual({ leave: false });
    expect((await workNow())?.progress).toMatchObject({ bytes: 1 });
    await tell(running(2));
    expect((await workNow())?.progress).toMatchObject({ bytes: 1 });
    await world.settle(90);
    await tell(running(3));
    expect((await workNow())?.progress).toMatchObject({ bytes: 3 });
  });

  test('ends with a final state, which stays in the record, and the worker may leave', async () => {
    await join();
    const looks = world.messagesSent;
    expect((await tell(done)).body).toEqual({ leave: true });
    expect(world.messagesSent).toBeGreaterThan(looks);
    expect((await tell({ state: 'failed', code: 'passing', problem: 'late' })).body).toEqual({ leave: true });
    expect((await workNow())?.progress).toEqual(done);
  });

  test('is refused from a worker that has not joined, and a worker with an old order is told to leave', async () => {
    expect((await tell(done)).status).toBe(409);
    await join();
    expect((await tell(done, 'order-0')).body).toEqual({ leave: true });
    expect((await workNow())?.progress).toBeUndefined();
    expect((await tell(done, 'order-1', { ...caller, sourceIp: '10.9.9.9' })).status).toBe(403);
  });
});
