import { release } from '../../../contracts/release.ts';
import { createPki } from '../../../lambdas/adapters/pki/x509-pki.ts';
import type { ApiDeps } from '../../../lambdas/api-kit/deps.ts';
import { withAnswer } from '../../../lambdas/features/1-cluster/users/answer.ts';
import { orderFor } from '../../../lambdas/features/1-cluster/users/order.ts';
import { awaitsFirstUsers, hasRequests } from '../../../lambdas/features/1-cluster/users/state.ts';
import { syncUsers } from '../../../lambdas/features/1-cluster/users/sweep.ts';
import { createApp } from '../../../lambdas/functions/api/app.ts';
import type { Cell } from '../../../lambdas/model/cell.ts';
import type { Operation } from '../../../lambdas/model/operation.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import { applyUsers } from '../../../node-image/src/admin/users.ts';
import { FakeAuthStore } from '../../fakes/fake-auth-store.ts';
import { FakeDispatcher } from '../../fakes/fake-dispatcher.ts';
import { FakeKeyVault } from '../../fakes/fake-key-vault.ts';
import { InMemoryDescriptors } from '../../fakes/in-memory-descriptors.ts';
import { InMemoryMemberLogs } from '../../fakes/in-memory-member-logs.ts';
import { InMemoryTenantStore } from '../../fakes/in-memory-tenant-store.ts';
import { SimBucket } from '../../fakes/sim/sim-bucket.ts';
import { expectDocumented } from './documented.ts';

export const cell: Cell = {
  id: 'cell-1',
  deploymentName: 'etcd-nanny',
  clusterArn: 'arn:aws:ecs:us-east-1:111122223333:cluster/cell-1',
  taskDefinitions: { ebs: 'arn:ebs', ephemeral: 'arn:ephemeral' },
  containerName: 'nanny',
  subnets: ['a', 'b', 'c'].map((zone) => ({ zone: `us-east-1${zone}`, subnetId: `subnet-${zone}` })),
  securityGroupId: 'sg-1',
  infrastructureRoleArn: 'arn:aws:iam::111122223333:role/infra',
  namespaceId: 'ns-1',
  namespaceName: 'etcd-nanny.internal',
  queues: {
    create: 'http://q/create',
    delete: 'http://q/delete',
    sweep: 'http://q/sweep',
    scale: 'http://q/scale',
    patch: 'http://q/patch',
    remediate: 'http://q/remediate',
    backup: 'http://q/backup',
    restore: 'http://q/restore',
    alarms: 'http://q/alarms',
  },
  backupBucket: 'backups',
  backupRoleArn: 'arn:aws:iam::111122223333:role/backup-access',
};

export const callerArn = 'arn:aws:iam::111122223333:user/paula';
/** The request context that the HTTP API passes with a signed request. */
export const signed = (arn = callerArn) => ({
  event: { requestContext: { requestId: 'req-1', authorizer: { iam: { userArn: arn } } } },
});

export interface Answered {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  // biome-ignore lint/suspicious/noExplicitAny: documents are asserted field by field
  readonly body: any;
}

/** The API over in-memory fakes, with a clock that tests move. */
export function createWorld(options: Partial<ApiDeps> = {}) {
  let now = new Date('2026-11-22T12:00:00.000Z');
  let ulids = 0;
  const clock = {
    now: () => now,
    sleep: async (ms: number) => {
      now = new Date(now.getTime() + ms);
      await sweepUsers();
    },
  };
  const store = new InMemoryTenantStore(clock);
  const dispatcher = new FakeDispatcher();
  const keyVault = new FakeKeyVault();
  const pki = createPki({ clock });
  const logged: { level: string; message: string }[] = [];
  const log =
    (level: string) =>
    (message: string, fields = {}) =>
      void logged.push({ level, message, ...fields });
  const bucket = new SimBucket();
  /** Keys for which the API has issued upload credentials. */
  const lent: string[] = [];
  const memberLogs = new InMemoryMemberLogs();
  const deps: ApiDeps = {
    store,
    keyVault,
    pki,
    clock,
    ids: { ulid: () => `01J${String(++ulids).padStart(23, '0')}`, clusterToken: () => 'ab'.repeat(16) },
    log: { info: log('info'), warn: log('warn'), error: log('error') },
    cells: [{ ...cell, zones: cell.subnets.map(({ zone }) => zone) }],
    dispatcherOf: () => dispatcher,
    objectsOf: () => bucket,
    descriptors: new InMemoryDescriptors(),
    rebuild: async (_cell, { tenantId }) => ({ tenantId, state: 'consistent', differences: [], actions: [] }),
    restoreSources: [],
    uploads: {
      async lend({ key }) {
        lent.push(key);
        const expiration = new Date(now.getTime() + 3_600_000).toISOString();
        return { accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'secret', sessionToken: 'session', expiration };
      },
    },
    downloads: {
      async lend({ key, deltas }) {
        lent.push(key, ...(deltas === undefined ? [] : [deltas]));
        const expiration = new Date(now.getTime() + 3_600_000).toISOString();
        return { accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'secret', sessionToken: 'session', expiration };
      },
    },
    memberLogs,
    versions: { default: '3.6.18', offered: ['3.5.37', '3.6.15', '3.6.18'] },
    maxTenants: 10,
    maxTenantsPerCell: 10,
    authority: { kind: 'iam' },
    ...options,
  };
  const app = createApp(deps);

  async function send(
    method: string,
    path: string,
    body?: unknown,
    init: { headers?: Record<string, string>; env?: unknown } = {},
  ): Promise<Answered> {
    const text = body === undefined || typeof body === 'string' ? body : JSON.stringify(body);
    const response = await app.request(
      path,
      {
        method,
        ...(text === undefined ? {} : { body: text }),
        headers: {
          ...(text === undefined ? {} : { 'content-type': 'application/json' }),
          ...init.headers,
        },
      },
      (init.env ?? signed()) as object,
    );
    const answer = await response.text();
    const isJson = (response.headers.get('content-type') ?? '').includes('json');
    expectDocumented(method, path, response.status, isJson ? JSON.parse(answer) : answer);
    return {
      status: response.status,
      headers: response.headers,
      text: answer,
      body: isJson ? JSON.parse(answer) : undefined,
    };
  }

  /** Changes a record as another function would. */
  async function write(tenantId: string, change: (tenant: TenantRecord) => TenantRecord): Promise<void> {
    const tenant = (await store.get(tenantId))!;
    const { recordVersion } = tenant;
    await store.save({ ...change(tenant), recordVersion: recordVersion + 1 }, recordVersion);
  }

  const authStores = new Map<string, FakeAuthStore>();
  /** The users in the etcd of a tenant whose creation has finished. */
  const etcdOf = (tenantId: string): FakeAuthStore => authStores.get(tenantId)!;
  const nannies = { applyUsers: ({ tenant }, _fence, order) => applyUsers(etcdOf(tenant.tenantId), order) };
  const sweep = (tenantId: string, member?: string) =>
    syncUsers({ ...deps, dispatcher: new FakeDispatcher(), nannies }, tenantId, member);
  /** The tenants whose members have been restarted to close watches, once for each time. */
  const restarted: string[] = [];

  /** Also stands in for the operation that restarts the members. */
  async function syncUsersOf(tenantId: string): Promise<void> {
    await sweep(tenantId, 'maaaaaaaa');
    const { operation, ...tenant } = (await store.get(tenantId))!;
    if (operation?.kind !== 'withdraw' || !tenant.users?.openWatches?.members.length) return;
    const users = { ...tenant.users, openWatches: { ...tenant.users.openWatches, members: [] } };
    await store.save({ ...tenant, users, recordVersion: tenant.recordVersion + 1 }, tenant.recordVersion);
    const item = (await store.getOperation(tenantId, operation.operationId))!;
    await store.putOperation({ ...item, state: 'succeeded', endedAt: now.toISOString() });
    restarted.push(tenantId);
    await sweep(tenantId);
  }

  /** Applies changed users, as the sweep does while a request or a command waits. */
  async function sweepUsers(): Promise<void> {
    for (const tenantId of authStores.keys()) {
      const tenant = await store.get(tenantId);
      const isDue = tenant?.users?.applied && (hasRequests(tenant) || tenant.users.waiting);
      if (isDue) await syncUsersOf(tenantId);
    }
  }

  /** Sets up the result of the create function: a formed cluster of three healthy members. */
  async function finishCreation(tenantId: string): Promise<TenantRecord> {
    const tenant = (await store.get(tenantId))!;
    const ca = await pki.createAuthority(tenantId);
    const at = now.toISOString();
    const names = ['maaaaaaaa', 'mbbbbbbbb', 'mcccccccc'].slice(0, tenant.spec.members);
    const members = names.map((name, index) => ({
      state: 'voting' as const,
      name,
      zone: cell.subnets[index]!.zone,
      requestedAt: at,
      taskArn: `arn:aws:ecs:us-east-1:111122223333:task/cell-1/${name}`,
      launchedAt: at,
      ip: `10.0.${index}.7`,
      joinedAt: at,
      etcdId: `${index + 1}f`,
      seen: { at, healthy: true, isLeader: index === 1, version: tenant.spec.version, release },
    }));
    const next: TenantRecord = {
      ...tenant,
      recordVersion: tenant.recordVersion + 1,
      observedGeneration: tenant.generation,
      status: { phase: 'available', since: at, conditions: [] },
      incarnation: {
        state: 'formed',
        number: 1,
        token: tenant.incarnation.token,
        clusterId: 'c1c1',
        initialCluster: Object.fromEntries(members.map((m) => [m.name, `https://${m.ip}:2380`])),
        formedAt: at,
      },
      members: Object.fromEntries(members.map((member) => [member.name, member])),
      pki: {
        caBundle: ca.certificate,
        caKey: await keyVault.encrypt(tenantId, 'ca', ca.key),
        controlPlaneCertificate: 'x',
        controlPlaneKey: 'x',
        validFrom: ca.validFrom,
        validUntil: ca.validUntil,
      },
    };
    authStores.set(tenantId, new FakeAuthStore());
    let served = next;
    // A cluster that starts from existing data is checked before it is changed.
    do served = withAnswer(served, served, await applyUsers(etcdOf(tenantId), orderFor(served)));
    while (awaitsFirstUsers(served));
    const { operation: current, ...done } = served;
    await store.save(done, tenant.recordVersion);
    const operation = (await store.getOperation(tenantId, current!.operationId))!;
    const finished: Operation = {
      ...operation,
      state: 'succeeded',
      message: 'Cluster is available',
      updatedAt: at,
      endedAt: at,
      steps: [{ name: 'launch-members', detail: '3 members', startedAt: at, endedAt: at, outcome: 'done' }],
    };
    await store.putOperation(finished);
    return done;
  }

  /** Makes tenants of an unsafe version, which a new tenant gets only while that is the deployment's default. */
  async function whileDefault<T>(version: string, create: () => Promise<T>): Promise<T> {
    const usual = deps.versions.default;
    Object.assign(deps.versions, { default: version });
    try {
      return await create();
    } finally {
      Object.assign(deps.versions, { default: usual });
    }
  }

  return {
    app,
    deps,
    bucket,
    lent,
    memberLogs,
    store,
    dispatcher,
    keyVault,
    logged,
    send,
    finishCreation,
    etcdOf,
    sweepUsers,
    syncUsersOf,
    restarted,
    whileDefault,
    write,
    advance: (ms: number) => {
      now = new Date(now.getTime() + ms);
    },
  };
}

export type World = ReturnType<typeof createWorld>;
