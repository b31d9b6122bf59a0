import { shortTime } from '../../client/text/spans.ts';
import type { PresentConnection } from '../../contracts/api/connection/connection.ts';
import { cachedClient, currentConnection } from '../credentials/client-files.ts';
import type { Api } from '../deployment/api.ts';
import { waitFor } from '../deployment/wait.ts';
import { etcdctlEnvironment } from '../programs/etcdctl.ts';
import { CliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';

const tenantId = 'demo';
const key = 'hello';
/**
 * After a restart of the cloud its members boot first. Until they serve, etcdctl fails; it is tried again for this
 * long.
 */
const clientTimeoutMs = 60_000;

/** Creates the tenant "demo", or finds it again, and writes and reads a key through etcdctl. */
export async function runDemo(world: World, api: Api, say: (line: string) => void): Promise<void> {
  const begin = world.now().getTime();
  const create = () => api.call('putTenant', { tenantId, body: {} });
  // A busy machine may not answer the first request in time. Sending it again changes nothing.
  const { operation, tenant: requested } = await create().catch((error: unknown) => {
    if (error instanceof CliError && error.code === 'unreachable') return create();
    throw error;
  });
  const isNew = operation.kind === 'create' && operation.endedAt === undefined;
  const members = requested.spec.members === 3 ? ': three members in three zones' : '';
  say(isNew ? `Creating tenant "${tenantId}"${members}` : `Tenant "${tenantId}" already exists`);
  if (isNew) await waitFor(world, api, operation, { onLine: say });
  const [tenant, connection] = await Promise.all([
    api.call('getTenant', { tenantId }),
    currentConnection(api, tenantId),
  ]);
  if (isNew) {
    say(
      `Tenant "${tenantId}" is ${tenant.phase} after ${shortTime(world.now().getTime() - begin)} (etcd ${tenant.version})`,
    );
  }
  const files = await cachedClient(world, api, connection, { user: 'root', ttlSeconds: 86_400 });
  const { etcdctl } = await world.etcdBinaries(tenant.version, say);
  const run = (args: readonly string[]) => runWithRetries(world, etcdctl, args, connection, files);
  if (!isNew) {
    const before = await run(['get', key, '--print-value-only']);
    say(before === '' ? `Key "${key}" is not there` : `Read the key "${key}" from last time: ${before}`);
  }
  const value = `written ${world.now().toISOString()}`;
  await run(['put', key, value]);
  say(`Wrote the key "${key}" through etcdctl over mTLS`);
  const read = await run(['get', key, '--print-value-only']);
  if (read !== value) {
    throw new CliError(`etcdctl wrote "${value}" to "${key}" and read back "${read}".`, {
      code: 'demo-failed',
    });
  }
  say(`Read it back: ${read}`);
}

async function runWithRetries(
  world: World,
  etcdctl: string,
  args: readonly string[],
  connection: PresentConnection,
  files: Parameters<typeof etcdctlEnvironment>[2],
): Promise<string> {
  const env = etcdctlEnvironment(world.env, connection.memberEndpoints, files, args);
  const deadline = world.now().getTime() + clientTimeoutMs;
  for (;;) {
    const { code, stdout, stderr } = await world.capture(etcdctl, args, env);
    if (code === 0) return stdout.trim();
    if (world.now().getTime() > deadline) {
      throw new CliError(`etcdctl ${args.join(' ')} fails: ${stderr.trim().split('\n').at(-1)}`, {
        code: 'demo-failed',
      });
    }
    await world.sleep(500);
  }
}
