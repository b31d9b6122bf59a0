import { availableParallelism } from 'node:os';
import type { ContainerSpec } from '../runtime.ts';

/** Bytes that Docker itself keeps of what a container prints; the whole of it goes to the task's log file. */
const keptLog = '16m';

/** The body of `POST /containers/create` for a container that matches the definition as it would on Fargate. */
export function createBody(spec: ContainerSpec, network: string, labels: Readonly<Record<string, string>>) {
  const { user, readonlyRootFilesystem, initProcess, dropCapabilities } = spec.linux;
  const memory = spec.memoryMiB * 1024 * 1024;
  return {
    Image: spec.image,
    ...(spec.entryPoint && { Entrypoint: spec.entryPoint }),
    ...(spec.command && { Cmd: spec.command }),
    ...(user !== undefined && { User: user }),
    Env: Object.entries(spec.environment).map(([name, value]) => `${name}=${value}`),
    Labels: labels,
    // The health check of the task definition runs instead of the image's.
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      NetworkMode: network,
      Mounts: spec.mounts.map(({ containerPath, directory, readOnly = false }) => ({
        Type: 'bind',
        Source: directory,
        Target: containerPath,
        ReadOnly: readOnly,
      })),
      Memory: memory,
      // No swap on top of it.
      MemorySwap: memory,
      // Docker refuses more CPUs than the machine has (`verifyPlatformContainerResources` in moby's daemon_unix.go).
      NanoCpus: Math.round(Math.min(spec.cpuUnits / 1024, availableParallelism()) * 1e9),
      ReadonlyRootfs: readonlyRootFilesystem,
      Init: initProcess,
      CapDrop: dropCapabilities,
      SecurityOpt: ['no-new-privileges'],
      LogConfig: { Type: 'json-file', Config: { 'max-size': keptLog, 'max-file': '1' } },
      RestartPolicy: { Name: 'no' },
    },
    NetworkingConfig: {
      EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: spec.network.ip } } },
    },
  };
}
