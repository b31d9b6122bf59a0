import { type FileHandle, open } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ContainerEngine, EngineContainer } from '../containers/engine.ts';
import { capLog, defaultMaxLogBytes } from '../log-file.ts';
import { type ContainerSpec, ContainerStartError } from '../runtime.ts';
import { createBody } from './container.ts';
import { type Engine, EngineError } from './engine.ts';
import { networkName, zoneNetworks } from './networks.ts';

export interface DockerEngineOptions {
  readonly engine: Engine;
  /** Marks this cloud's containers and networks: the state folder. */
  readonly owner: string;
  readonly vpcCidr: string;
  readonly log: (message: string, fields?: Record<string, unknown>) => void;
  /** @default iptables(8) */
  readonly firewall?: ((args: readonly string[]) => Promise<unknown>) | undefined;
}

/** How long to wait for the last log lines of a container that has exited. */
const logDrainMs = 2_000;

/** Containers of a Docker engine on this machine. */
export function dockerEngine(options: DockerEngineOptions): ContainerEngine {
  const { engine, log } = options;
  const label = `etcd-nanny.state=${options.owner}`;

  async function follow(id: string, network: string, spec: ContainerSpec): Promise<EngineContainer> {
    const printed = copyLog(id, spec.logFile);
    return {
      id,
      pid: await engine.pid(id),
      exited: engine.wait(id).then(async ({ exitCode }) => {
        await Promise.race([printed, sleep(logDrainMs)]);
        await engine
          .remove(id)
          .catch((error: unknown) => log('Docker refused', { container: spec.name, error: String(error) }));
        return { exitCode };
      }),
      kill: (signal) => engine.kill(id, signal),
      pause: (on) => engine.pause(id, on),
      connect: (on) => (on ? engine.connect(network, id, spec.network.ip) : engine.disconnect(network, id)),
      exec: (command) => engine.exec(id, command),
    };
  }

  /** Copies the output until the container has ended. A log that cannot be written must not affect the task. */
  async function copyLog(id: string, file: string): Promise<void> {
    let out: FileHandle | undefined;
    try {
      out = await open(file, 'a', 0o600);
      let written = 0;
      for await (const piece of await engine.logs(id)) {
        await out.appendFile(piece);
        written += piece.length;
        if (written > defaultMaxLogBytes / 16) {
          capLog(file, defaultMaxLogBytes);
          written = 0;
        }
      }
    } catch (error) {
      log('the output of a container cannot be saved', { container: id, error: String(error) });
    } finally {
      await out?.close();
    }
  }

  return {
    ...zoneNetworks({ ...options, label }),
    async removeLeftovers() {
      const removed: string[] = [];
      for (const id of await engine.withLabel(label)) if (await engine.remove(id)) removed.push(id);
      for (const { id } of await engine.networks(label)) await engine.removeNetwork(id);
      return removed;
    },
    async run(spec, zone) {
      const network = networkName(zone);
      const labels = { 'etcd-nanny.state': options.owner, 'etcd-nanny.container': spec.name };
      let id: string | undefined;
      try {
        id = await engine.create({ name: spec.name, body: createBody(spec, network, labels) });
        await engine.start(id);
        return await follow(id, network, spec);
      } catch (error) {
        if (id !== undefined) await engine.remove(id);
        if (!(error instanceof EngineError)) throw error;
        const code =
          error.status === 404 && /no such image/i.test(error.message)
            ? 'CannotPullContainerError'
            : 'CannotStartContainerError';
        throw new ContainerStartError(code, error.message);
      }
    },
  };
}
