import type { ApiDeps } from '../../../lambdas/api-kit/deps.ts';
import { updateTenant } from '../../../lambdas/engine/update-tenant.ts';
import { createApp } from '../../../lambdas/functions/api/app.ts';
import type { Operation } from '../../../lambdas/model/operation.ts';
import type { World } from '../../fakes/sim/world.ts';
import { signed } from './world.ts';

/** The real API in front of the real functions of a simulated world. */
export async function apiOver(world: World, options: Partial<ApiDeps> = {}) {
  // Ids of this world count from 1. With 0 as the tenant's own id, none of them belongs to a deleted tenant.
  const id = '0'.repeat(26);
  await updateTenant(world, (await world.store.get('acme'))!, ({ descriptor: _, ...tenant }) => ({
    ...tenant,
    id,
  }));
  for (const task of world.ecs.tasks.values()) if (task.tenantId === 'acme') task.ownerId = id;
  await world.control.descriptors.remove('acme');
  return emptyApiOver(world, options);
}

/** The same for a world in which the API is to create the tenant. */
export function emptyApiOver(world: World, options: Partial<ApiDeps> = {}) {
  const app = createApp({
    store: world.store,
    keyVault: world.vault,
    pki: world.pki,
    clock: {
      now: () => world.clock.now(),
      // While the API waits for something, the virtual world has to keep running.
      sleep: (ms) => world.settle(ms / 1000),
    },
    ids: world.ids,
    log: { info: () => undefined, warn: () => undefined, error: () => undefined },
    cells: [world.cell],
    dispatcherOf: () => world.dispatcher,
    objectsOf: () => world.members.bucket,
    descriptors: world.control.descriptors,
    rebuild: (_cell, { tenantId, dryRun }) => world.control.rebuild(tenantId, dryRun),
    restoreSources: [],
    uploads: {
      lend: async () => ({
        ...{ accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'secret', sessionToken: 'token' },
        expiration: world.clock.now().toISOString(),
      }),
    },
    downloads: {
      lend: async () => {
        throw new Error('nothing is downloaded here');
      },
    },
    memberLogs: { read: async () => ({ events: [] }) },
    versions: { default: '3.6.18', offered: ['3.6.16', '3.6.18', '3.7.5'] },
    maxTenants: 10,
    maxTenantsPerCell: 10,
    authority: { kind: 'iam' },
    ...options,
  });

  const send = async (method: string, path: string, body?: unknown, headers = {}) => {
    const response = await app.request(
      `/v1/tenants/acme${path}`,
      {
        method,
        ...(body !== undefined && {
          body: JSON.stringify(body),
          headers: { 'content-type': 'application/json', ...headers },
        }),
      },
      signed(),
    );
    // biome-ignore lint/suspicious/noExplicitAny: documents are asserted field by field
    return { status: response.status, body: (await response.json()) as any };
  };

  const operation = async (operationId: string): Promise<Operation> =>
    (await send('GET', `/operations/${operationId}`)).body;

  /** Sends a request that must be accepted. @returns its operation's id */
  const ask = async (method: string, path: string, body?: unknown): Promise<string> => {
    const answer = await send(method, path, body);
    if (answer.status !== 202) throw new Error(`${method} ${path}: ${JSON.stringify(answer.body)}`);
    return answer.body.operation.operationId;
  };

  /** Runs until the operation has ended. */
  const ended = async (operationId: string, seconds = 900): Promise<Operation> => {
    await world.until(async () => (await operation(operationId)).endedAt !== undefined, seconds);
    return operation(operationId);
  };
  return { app, send, ask, operation, ended };
}
