import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { ContainerEngine, ZoneNetwork } from '../containers/engine.ts';
import { ContainerStartError } from '../runtime.ts';
import { type Engine, EngineError } from './engine.ts';

const run = promisify(execFile);

export const networkName = ({ zone, cidr }: ZoneNetwork): string =>
  `etcd-nanny-${zone}-${cidr.replace('/', '-')}`;

export interface ZoneNetworksOptions {
  readonly engine: Engine;
  readonly label: string;
  readonly vpcCidr: string;
  /** @default iptables(8) */
  readonly firewall?: ((args: readonly string[]) => Promise<unknown>) | undefined;
}

/**
 * One bridge network for each zone. Docker isolates bridges from each other (DOCKER-ISOLATION-STAGE-*). A rule in DOCKER-USER, which comes before, joins
 * the zones. Nothing is masqueraded: a peer must see the address that its caller's certificate names, and an isolated
 * VPC has no way out.
 */
export function zoneNetworks(
  options: ZoneNetworksOptions,
): Pick<ContainerEngine, 'createNetwork' | 'removeNetworks'> {
  const { engine, label, vpcCidr } = options;
  const firewall = options.firewall ?? ((args) => run('iptables', ['--wait', ...args]));
  const rule = ['DOCKER-USER', '-s', vpcCidr, '-d', vpcCidr, '-j', 'ACCEPT'];
  let routed: Promise<void> | undefined;

  async function route(): Promise<void> {
    try {
      // Adds the rule only if it is missing: a cloud that was killed may have left it.
      await firewall(['-C', ...rule]).catch(() => firewall(['-I', ...rule]));
    } catch (error) {
      throw new ContainerStartError(
        'ResourceInitializationError',
        `zones cannot be joined: iptables said: ${(error as Error).message.trim()}`,
      );
    }
  }

  async function createNetwork(network: ZoneNetwork): Promise<void> {
    routed ??= route();
    await routed;
    const { zone, cidr, gateway } = network;
    const [key = '', value = ''] = label.split(/=(.*)/);
    try {
      await engine.createNetwork({
        Name: networkName(network),
        CheckDuplicate: true,
        Driver: 'bridge',
        IPAM: { Config: [{ Subnet: cidr, Gateway: gateway }] },
        Options: { 'com.docker.network.bridge.enable_ip_masquerade': 'false' },
        Labels: { [key]: value, 'etcd-nanny.zone': zone },
      });
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      throw new ContainerStartError(
        'ResourceInitializationError',
        `no Docker network ${cidr} for ${zone}: ${error.message}`,
      );
    }
  }

  return {
    createNetwork,
    async removeNetworks() {
      for (const { id } of await engine.networks(label)) await engine.removeNetwork(id);
      if (routed !== undefined) await firewall(['-D', ...rule]).catch(() => undefined);
      routed = undefined;
    },
  };
}
