import { chmod, chown } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { identify, namespaceMembers } from '../../../processes/process-table.ts';
import { subnetGateway } from '../addresses.ts';
import type { ContainerRuntime, ContainerSpec, RunningContainer } from '../runtime.ts';
import type { ContainerEngine, EngineContainer, ZoneNetwork } from './engine.ts';
import { parseUser } from './user.ts';

/** Who owns a volume when its task starts: root, or the user of the task's essential container. */
export type VolumeOwner = 'root' | 'user';

export interface ContainerRuntimeOptions {
  /**
   * The endpoint as tasks' environments name it: `http://127.0.0.1:<port>`. Containers find it at their network's
   * gateway.
   */
  readonly endpointUrl: string;
  /** Called once for each gateway: the endpoint has to listen there. */
  readonly onGateway: (address: string) => Promise<void>;
  /** AWS's sources disagree on this (docs/development/image.md). @default root, which is the harder case */
  readonly volumeOwner?: VolumeOwner | undefined;
  readonly log: (message: string, fields?: Record<string, unknown>) => void;
}

/** Tasks as containers on this machine: one network for each zone, and limits of CPU and memory enforced. */
export function createContainerRuntime(
  engine: ContainerEngine,
  options: ContainerRuntimeOptions,
): ContainerRuntime {
  const networks = new Map<string, Promise<ZoneNetwork>>();
  let reaped: readonly string[] = [];

  async function createNetwork(zone: string, cidr: string): Promise<ZoneNetwork> {
    const network = { zone, cidr, gateway: subnetGateway(cidr).gateway };
    await engine.createNetwork(network);
    await options.onGateway(network.gateway);
    return network;
  }

  function networkOf({ zone, subnetCidr }: ContainerSpec['network']): Promise<ZoneNetwork> {
    const known = networks.get(subnetCidr);
    if (known !== undefined) return known;
    const fresh = createNetwork(zone, subnetCidr);
    networks.set(subnetCidr, fresh);
    // The next task tries again.
    fresh.catch(() => networks.delete(subnetCidr));
    return fresh;
  }

  return {
    how: { cut: 'network disconnect: it runs on, and cannot be reached', fillDisk: false, taskGids: false },
    async open() {
      reaped = await engine.removeLeftovers();
    },
    async attachVolume(directory, user) {
      const { uid, gid } = parseUser(options.volumeOwner === 'user' ? user : undefined);
      await chown(directory, uid, gid);
      await chmod(directory, 0o755);
    },
    async start(spec) {
      const network = await networkOf(spec.network);
      const here = new URL(options.endpointUrl);
      const there = `http://${network.gateway}:${here.port}`;
      const environment = Object.fromEntries(
        Object.entries(spec.environment).map(([name, value]) => [name, value.replaceAll(here.origin, there)]),
      );
      return supervise(await engine.run({ ...spec, environment }, network), options.log);
    },
    // All leftovers were removed when the runtime was opened.
    reap: async ({ containerId }) => containerId !== undefined && reaped.includes(containerId),
    async close() {
      networks.clear();
      await engine.removeNetworks();
    },
  };
}

function supervise(container: EngineContainer, log: ContainerRuntimeOptions['log']): RunningContainer {
  const { id, pid } = container;
  let ended = false;
  const exited = container.exited.finally(() => {
    ended = true;
  });
  /** Requests reach the engine in the order in which they were made. A refusal is only logged. */
  let requests = Promise.resolve();
  const request = (send: () => Promise<unknown>): Promise<void> => {
    requests = requests.then(async () => {
      if (ended) return;
      await send().catch((error: unknown) =>
        log('a request to a container failed', { id, error: String(error) }),
      );
    });
    return requests;
  };
  // A container that is paused takes no signal.
  const resumeAndKill = (name: NodeJS.Signals) =>
    request(() => container.pause(false).then(() => container.kill(name)));
  return {
    identity: { ...identify(pid), containerId: id },
    exited,
    signal(name, target) {
      if (target === 'all' && name === 'SIGSTOP') void request(() => container.pause(true));
      else if (target === 'all' && name === 'SIGCONT') void request(() => container.pause(false));
      else if (name === 'SIGKILL') void resumeAndKill(name);
      else void request(() => container.kill(name));
    },
    processes: () => (ended || pid === 0 ? [] : namespaceMembers(pid)),
    exec: (command, timeoutMs) =>
      Promise.race([
        container.exec(command).then(
          (code) => code === 0,
          () => false,
        ),
        sleep(timeoutMs, false, { ref: false }),
      ]),
    cut: () => request(() => container.connect(false)),
    reconnect: () => request(() => container.connect(true)),
    async stop(graceMs) {
      await resumeAndKill('SIGTERM');
      const timer = setTimeout(() => void resumeAndKill('SIGKILL'), graceMs);
      await exited;
      clearTimeout(timer);
    },
  };
}
