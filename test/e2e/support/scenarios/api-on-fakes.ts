import { createCliWorld } from '../../../cli/world.ts';
import { backup } from '../../../contracts/tenant-record.ts';
import { createResourceWorld, versions } from '../../../lambdas/tenant-resource/world.ts';

/** The real API on in-memory fakes, behind a loopback server. An operation ends as soon as a client waits for it. */
export async function apiOnFakes() {
  const cli = await createCliWorld({ versions });
  const { api } = cli;
  const resource = createResourceWorld({ over: api });
  const settle = async () => {
    for (const { tenantId } of (await api.send('GET', '/v1/tenants')).body.items)
      await resource.settle(tenantId);
    await api.sweepUsers();
  };
  resource.whileWaiting(settle);
  cli.hooks.before = async (_method, url) => {
    if (url.includes('/operations/')) await settle();
    return undefined;
  };
  const credentials = { accessKeyId: 'AKIATEST', secretAccessKey: 'secret' };
  return {
    ...cli,
    resource,
    settle,
    cloud: { apiUrl: cli.url, region: 'us-east-1', credentials },
    /** Undefined if the tenant does not exist. */
    spec: async (tenantId = 'acme') => (await api.send('GET', `/v1/tenants/${tenantId}`)).body.spec,
    /** Changes "acme" as an operator would, and leaves the operation running. */
    async patch(spec: object) {
      const { status, body } = await api.send('PATCH', '/v1/tenants/acme', { spec });
      if (status !== 202) throw new Error(`The change got ${status}: ${body.detail}`);
    },
    /** Gives "acme" its first snapshot of the month. */
    takeSnapshot() {
      const at = api.deps.clock.now().toISOString();
      return api.store.putBackup(backup('acme', '01B', { contentAt: at, startedAt: at, endedAt: at }));
    },
  };
}

export type ApiOnFakes = Awaited<ReturnType<typeof apiOnFakes>>;
