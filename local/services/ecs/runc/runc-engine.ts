import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { constants } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ContainerEngine, EngineContainer } from '../containers/engine.ts';
import { capLog, defaultMaxLogBytes } from '../log-file.ts';
import { type ContainerSpec, ContainerStartError } from '../runtime.ts';
import { configurationOf } from './configuration.ts';
import { type Port, vpcNetwork } from './network.ts';
import { runProgram } from './run-program.ts';
import type { UnpackedImage } from './unpacked-image.ts';

/** Paths of the programs that the engine needs. */
export interface RuncPrograms {
  readonly runc: string;
  readonly ip: string;
  readonly init: string;
}

export interface RuncEngineOptions {
  readonly programs: RuncPrograms;
  /** By URI. */
  readonly images: Readonly<Record<string, UnpackedImage>>;
  readonly stateDir: string;
  readonly vpcCidr: string;
}

const logCheckMs = 10_000;
const pidCheckMs = 10;

/** Containers without a daemon: each has a `runc run` process, which exits with the container's exit code. */
export function runcEngine({ programs, images, stateDir, vpcCidr }: RuncEngineOptions): ContainerEngine {
  const root = path.join(stateDir, 'runc');
  const runc = (...args: string[]) => runProgram(programs.runc, ['--root', root, ...args]);
  const network = vpcNetwork(programs.ip, stateDir, vpcCidr);

  async function writeBundle(spec: ContainerSpec, image: UnpackedImage, port: Port): Promise<string> {
    const bundle = path.join(spec.directory, 'bundle');
    await rm(bundle, { recursive: true, force: true });
    await mkdir(bundle, { recursive: true });
    // Only containers that cannot write to the image's files share them.
    const rootfs = spec.linux.readonlyRootFilesystem ? image.rootfs : path.join(bundle, 'rootfs');
    if (rootfs !== image.rootfs) await runProgram('cp', ['-a', image.rootfs, rootfs]);
    const hosts = path.join(bundle, 'hosts');
    await writeFile(hosts, '127.0.0.1 localhost\n', { mode: 0o644 });
    const files = { rootfs, hosts, networkNamespace: port.namespace, init: programs.init };
    const configuration = JSON.stringify(configurationOf(spec, image, files));
    await writeFile(path.join(bundle, 'config.json'), configuration, { mode: 0o600 });
    return bundle;
  }

  async function start(
    { name: id, logFile }: ContainerSpec,
    bundle: string,
    port: Port,
  ): Promise<EngineContainer> {
    const [pidFile, runcLog] = [path.join(bundle, 'pid'), path.join(bundle, 'runc.log')];
    const flags = ['--root', root, '--log', runcLog, '--log-format', 'json'];
    const output = openSync(logFile, 'a', 0o600);
    // Detached, because runc would pass a Ctrl-C in the terminal on to the container.
    const child = spawn(programs.runc, [...flags, 'run', '--bundle', bundle, '--pid-file', pidFile, id], {
      stdio: ['ignore', output, output],
      detached: true,
    });
    closeSync(output);
    const ended = once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>;
    const pid = await pidIn(pidFile, ended);
    if (pid === undefined)
      throw new ContainerStartError('CannotStartContainerError', await lastMessage(runcLog));
    const logTimer = setInterval(() => capLog(logFile, defaultMaxLogBytes), logCheckMs).unref();
    let paused = false;
    return {
      id,
      pid,
      exited: ended.then(async ([code, signal]) => {
        clearInterval(logTimer);
        // runc deletes the container when it exits, unless runc itself was killed.
        if (signal !== null) await runc('delete', '--force', id).catch(() => undefined);
        await port.remove();
        return { exitCode: code ?? 128 + constants.signals[signal ?? 'SIGKILL'] };
      }),
      kill: (signal) => runc('kill', id, signal),
      async pause(on) {
        // runc refuses to resume a container that runs.
        if (on !== paused) await runc(on ? 'pause' : 'resume', id);
        paused = on;
      },
      connect: port.connect,
      async exec(command) {
        const [code] = await once(
          spawn(programs.runc, ['--root', root, 'exec', id, ...command], { stdio: 'ignore' }),
          'exit',
        );
        return code ?? 1;
      },
    };
  }

  return {
    createNetwork: network.addZone,
    removeNetworks: network.remove,
    async removeLeftovers() {
      const left = await readdir(root).catch(() => []);
      for (const id of left) await runc('delete', '--force', id);
      await network.remove();
      return left;
    },
    async run(spec, zone) {
      const image = images[spec.image];
      if (image === undefined)
        throw new ContainerStartError('CannotPullContainerError', `${spec.image}: not found`);
      const port = await network.addPort(spec.network.ip, zone);
      try {
        return await start(spec, await writeBundle(spec, image, port), port);
      } catch (error) {
        await port.remove();
        throw error;
      }
    },
  };
}

/** runc writes the file once the container has started. Undefined if runc ends without that. */
async function pidIn(file: string, ended: Promise<unknown>): Promise<number | undefined> {
  for (;;) {
    const gone = await Promise.race([ended.then(() => true), sleep(pidCheckMs, false)]);
    const text = await readFile(file, 'utf8').catch(() => '');
    if (text !== '') return Number(text);
    if (gone) return undefined;
  }
}

async function lastMessage(runcLog: string): Promise<string> {
  const line = (await readFile(runcLog, 'utf8').catch(() => '')).trim().split('\n').at(-1);
  return line ? (JSON.parse(line) as { msg: string }).msg : 'runc exited without a message';
}
