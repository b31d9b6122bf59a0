import type { TunnelAnswer } from '../../../client/api/documents.ts';
import { ports, withPort } from '../../../contracts/etcd/addresses.ts';
import { currentConnection } from '../../credentials/client-files.ts';
import type { Api } from '../../deployment/api.ts';
import { isLoopback } from '../../deployment/target.ts';
import { port } from '../../options/values.ts';
import { examples, notes } from '../../output/help-text.ts';
import { requireTunnelPrograms } from '../../programs/tunnel-programs.ts';
import { sessionArguments } from '../../programs/tunnel-session.ts';
import { UsageError } from '../../system/errors.ts';
import type { CommandContext, CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

interface TunnelOptions extends CommonOptions {
  readonly port?: number;
  readonly via?: string;
  readonly http?: boolean;
}

export function defineTunnel(define: Define): void {
  define<TunnelOptions>(
    'tunnel <tenant>',
    (command) =>
      command
        .description('forward a local port to a tenant in its private network')
        .option(
          '--port <port>',
          `port to listen on at 127.0.0.1 (default: ${ports.client}; on the local cloud, any free port if that is in use)`,
          port,
        )
        .option('--via <instance>', 'on AWS: an SSM-managed EC2 instance that can reach the tenant')
        .option('--http', 'forward to the port for HTTP clients, which differs on a tenant with native gRPC')
        .addHelpText(
          'after',
          `${examples('tunnel acme --via i-0123456789abcdef0', 'tunnel acme --port 12379')}\n` +
            notes(
              'The tunnel runs until Ctrl-C and deploys nothing. Server certificates include 127.0.0.1, so clients verify them as usual. See docs/guides/clients.md#open-a-tunnel.',
            ),
        ),
    async (context, options, tenantId) => {
      const api = await context.api();
      const open = isLoopback(new URL(api.target.url).hostname) ? forwardHere : forwardOnAws;
      return open(context, api, options, tenantId);
    },
  );
}

/** Asks the API for the tunnel's destination. The API records the tunnel in the timeline. */
const ask = (api: Api, tenantId: string, body: Pick<TunnelOptions, 'via' | 'http'>): Promise<TunnelAnswer> =>
  api.call('openTunnel', { tenantId, body });

/** Members of a local cloud are on this machine, so this process forwards to them itself. */
async function forwardHere(
  context: CommandContext,
  api: Api,
  { port: at, http }: TunnelOptions,
  tenantId: string,
): Promise<void> {
  const { world } = context;
  const { port: to } = await ask(api, tenantId, { ...(http && { http }) });
  const interrupted = world.interrupted();
  const open = await world.startForwarding({
    port: at ?? ports.client,
    isPortRequired: at !== undefined,
    addresses: async () =>
      (await currentConnection(api, tenantId)).memberEndpoints.map((url) =>
        to === ports.client ? url : withPort(url, to),
      ),
  });
  printUsage(context, tenantId, open.port);
  world.report({ kind: 'ready', text: String(open.port) });
  await interrupted;
  await open.stop();
}

/** @returns the exit code of the AWS CLI, which prints its own errors */
async function forwardOnAws(
  context: CommandContext,
  api: Api,
  { port: at = ports.client, via, http }: TunnelOptions,
  tenantId: string,
): Promise<number> {
  if (via === undefined) {
    throw new UsageError(
      `Tenants have private addresses. Specify an SSM-managed instance that can reach them: ` +
        `nanny tunnel ${tenantId} --via i-0123456789abcdef0. See docs/guides/clients.md#open-a-tunnel`,
    );
  }
  await requireTunnelPrograms(context.world);
  const { dnsName, port: to } = await ask(api, tenantId, { via, ...(http && { http }) });
  printUsage(context, tenantId, at);
  const target = { via, region: api.target.region, dnsName, port: to };
  return context.world.run('aws', sessionArguments(target, at), context.world.env);
}

function printUsage(context: CommandContext, tenantId: string, at: number): void {
  const url = `https://127.0.0.1:${at}`;
  context.print({ tenantId, url }, () => [
    `Tenant "${tenantId}" is at ${url} until Ctrl-C.`,
    `Certificate: nanny cert issue ${tenantId} --user root --out ./${tenantId}`,
    `Then: etcdctl --endpoints ${url} --cacert ${tenantId}/ca.pem --cert ${tenantId}/client.pem --key ${tenantId}/client-key.pem get --prefix ""`,
  ]);
}
