import { currentConnection } from '../../../credentials/client-files.ts';
import type { Api } from '../../../deployment/api.ts';
import { isLoopback } from '../../../deployment/target.ts';
import { TunnelSession } from '../../../programs/tunnel-session.ts';
import type { World } from '../../../system/world.ts';

/** How this machine reaches one tenant. */
export interface Route {
  /** The endpoint for the next connection. @throws CliError */
  url(): Promise<string>;
  close(): unknown;
}

/** Uses the DNS name as clients do or, where that does not resolve, each member's address in turn. */
export async function directRoute(world: World, api: Api, tenantId: string): Promise<Route> {
  const { dnsName, endpoints } = await currentConnection(api, tenantId);
  const hasName = await world.resolves(dnsName);
  let turn = 0;
  return {
    async url() {
      const members = hasName ? [] : (await currentConnection(api, tenantId)).memberEndpoints;
      turn += 1;
      return members[turn % members.length] ?? endpoints[0]!;
    },
    close() {},
  };
}

/** The route of `nanny tunnel`. */
export async function tunnelRoute(world: World, api: Api, tenantId: string, via: string): Promise<Route> {
  const { dnsName, port } = await api.call('openTunnel', { tenantId, body: { via } });
  const { url, region } = api.target;
  if (!isLoopback(new URL(url).hostname)) return new TunnelSession({ via, region, dnsName, port }, world.env);
  const forwarding = await world.startForwarding({
    port: 0,
    addresses: async () => (await currentConnection(api, tenantId)).memberEndpoints,
  });
  return { url: async () => `https://127.0.0.1:${forwarding.port}`, close: forwarding.stop };
}
