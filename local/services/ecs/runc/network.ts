import { createHash } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import path from 'node:path';
import { blockRange, toNumber } from '../../../../lib/ipv4.ts';
import type { ZoneNetwork } from '../containers/engine.ts';
import { ContainerStartError } from '../runtime.ts';
import { runProgram } from './run-program.ts';

/** ip-netns(8) keeps named namespaces here. */
const namespaces = '/run/netns';

/** A container's connection to the VPC. */
export interface Port {
  /** Path of its network namespace. */
  readonly namespace: string;
  /** A disconnected container keeps its address and routes, and its packets are lost. */
  connect(on: boolean): Promise<unknown>;
  remove(): Promise<void>;
}

export interface VpcNetwork {
  /** @throws ContainerStartError */
  addZone(network: ZoneNetwork): Promise<void>;
  /** @throws ContainerStartError */
  addPort(address: string, network: ZoneNetwork): Promise<Port>;
  /** Also removes what a killed cloud with the same owner has left. */
  remove(): Promise<void>;
}

/**
 * The VPC as one bridge, with a port for each container and one for this machine, which has the gateway address of
 * every zone. The bridge is in a network namespace of its own, so it needs neither forwarding nor firewall rules on this
 * machine.
 */
export function vpcNetwork(ip: string, owner: string, vpcCidr: string): VpcNetwork {
  // Also the name of this machine's interface, which may have 15 characters.
  const name = `nanny${createHash('sha256').update(owner).digest('hex').slice(0, 8)}`;
  const batch = (namespace: string | undefined, ...commands: string[]) =>
    runProgram(ip, [...(namespace ? ['-netns', namespace] : []), '-batch', '-'], commands.join('\n'));
  const ignore = () => undefined;
  let bridge: Promise<void> | undefined;

  async function addBridge(): Promise<void> {
    await batch(undefined, `netns add ${name}`, `link add ${name} up type veth peer name host netns ${name}`);
    await batch(name, 'link add name vpc up type bridge', 'link set dev host master vpc up');
  }

  async function remove(): Promise<void> {
    bridge = undefined;
    const ours = (await readdir(namespaces).catch(() => [])).filter((entry) => entry.startsWith(name));
    // The kernel deletes a namespace's interfaces only some time after the namespace.
    await batch(undefined, `link delete ${name}`).catch(ignore);
    await batch(undefined, ...ours.map((namespace) => `netns delete ${namespace}`));
  }

  return {
    remove,
    async addZone({ zone, cidr, gateway }) {
      try {
        requireUnused(cidr);
        bridge ??= addBridge().catch(async (error: unknown) => {
          await remove();
          throw error;
        });
        await bridge;
        await batch(undefined, `address add ${gateway}/${prefixOf(cidr)} dev ${name}`);
      } catch (error) {
        throw failure(`no network ${cidr} for ${zone}`, error);
      }
    },
    async addPort(address, { cidr }) {
      const namespace = `${name}-${address}`;
      const hex = toNumber(address).toString(16).padStart(8, '0');
      const port = `task${hex}`;
      // The same for each container of a task, so that the neighbor caches of its peers stay valid.
      const mac = `02:00:${hex.match(/../g)!.join(':')}`;
      const removePort = async () => {
        await batch(name, `link delete ${port}`).catch(ignore);
        await batch(undefined, `netns delete ${namespace}`).catch(ignore);
      };
      await batch(undefined, `netns add ${namespace}`).catch((error: unknown) => {
        throw failure(`no network namespace for ${address}`, error);
      });
      try {
        await batch(
          name,
          `link add ${port} master vpc up type veth peer name eth0 address ${mac} netns ${namespace}`,
        );
        await batch(
          namespace,
          'link set lo up',
          `address add ${address}/${prefixOf(cidr)} dev eth0`,
          'link set eth0 up',
          `route replace ${vpcCidr} dev eth0`,
        );
      } catch (error) {
        await removePort();
        throw failure(`no network interface for ${address}`, error);
      }
      return {
        namespace: path.join(namespaces, namespace),
        connect: (on) => batch(name, `link set ${port} ${on ? 'master vpc' : 'nomaster'}`),
        remove: removePort,
      };
    },
  };
}

const prefixOf = (cidr: string): string => cidr.slice(cidr.indexOf('/') + 1);

const failure = (what: string, error: unknown) =>
  new ContainerStartError('ResourceInitializationError', `${what}: ${(error as Error).message}`);

/** A route to the containers must not replace one that this machine uses. */
function requireUnused(cidr: string): void {
  const wanted = blockRange(cidr);
  for (const [name, addresses = []] of Object.entries(networkInterfaces())) {
    for (const { family, cidr: own } of addresses) {
      if (family !== 'IPv4' || own === null) continue;
      const { first, last } = blockRange(own);
      if (first <= wanted.last && wanted.first <= last)
        throw new Error(
          `it overlaps ${own} on ${name}. A local cloud on another --port has another network.`,
        );
    }
  }
}
