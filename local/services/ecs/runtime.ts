import type { ProcessIdentity } from '../../processes/process-table.ts';

/** What runs the containers of a task: processes of this machine, a Docker engine, or runc. */
export interface ContainerRuntime {
  readonly how: {
    /** A description of how `cut` works, for the user. */
    readonly cut: string;
    /** Whether a container sees that its volume was moved onto a small file system while it runs. */
    readonly fillDisk: boolean;
    /** Whether each task's processes have a group id of their own (task-gid.ts). Partitions need it. */
    readonly taskGids: boolean;
  };
  /** Called before any container starts: removes what a cloud that was killed has left. */
  open?(): Promise<void>;
  /** Called when no container runs any more. */
  close?(): Promise<void>;
  /** Called once for each volume of a task, before its containers start. `user` is that of its essential container. */
  attachVolume?(directory: string, user: string | undefined): Promise<void>;
  /** @throws ContainerStartError */
  start(spec: ContainerSpec): Promise<RunningContainer>;
  /** Kills the leftovers of a container after the cloud was killed. Returns false if there were none. */
  reap(identity: ProcessIdentity, spec: Pick<ContainerSpec, 'directory' | 'marker'>): Promise<boolean>;
}

export interface ContainerSpec {
  /** Stays the same when the container is restarted; no other container has it. */
  readonly name: string;
  readonly image: string;
  /** Replaces the image's own ENTRYPOINT, and its CMD with it. */
  readonly entryPoint?: readonly string[] | undefined;
  /** Arguments instead of the image's own (CMD). */
  readonly command?: readonly string[] | undefined;
  /** Without the image's own environment. */
  readonly environment: Readonly<Record<string, string>>;
  readonly mounts: readonly {
    readonly containerPath: string;
    readonly directory: string;
    readonly readOnly?: boolean | undefined;
  }[];
  /** Own scratch folder of the container; exists. */
  readonly directory: string;
  readonly logFile: string;
  /** The task's own address and where it lies. */
  readonly network: { readonly ip: string; readonly subnetCidr: string; readonly zone: string };
  /** Limits: 1024 units are one CPU. */
  readonly cpuUnits: number;
  readonly memoryMiB: number;
  readonly linux: {
    /** `uid:gid`; the image's own when absent. */
    readonly user: string | undefined;
    readonly readonlyRootFilesystem: boolean;
    readonly initProcess: boolean;
    readonly dropCapabilities: readonly string[];
  };
  /** Unguessable text that is in the environment of this container and of no other. */
  readonly marker: string;
}

export interface ContainerExit {
  readonly exitCode: number;
  /** One of its processes, not necessarily the first, was killed for exceeding the memory limit. */
  readonly outOfMemory?: boolean;
}

export interface RunningContainer {
  readonly identity: ProcessIdentity;
  /** Settles once nothing of the container is alive any more, as a PID namespace dies with its first process. */
  readonly exited: Promise<ContainerExit>;
  /** SIGTERM to the main process, SIGKILL to all of them after `graceMs`. Settles with `exited`. */
  stop(graceMs: number): Promise<void>;
  /** `main`: the first process only. `all`: with its descendants. */
  signal(signal: NodeJS.Signals, target: 'main' | 'all'): void;
  /** The host pids of its running processes, excluding zombies. */
  processes(): readonly number[];
  /**
   * Runs a command in the container as its user, for a health check. Absent if the runtime has no containers.
   * @returns whether it exited with 0 in time
   */
  exec?(command: readonly string[], timeoutMs: number): Promise<boolean>;
  /** Cuts the container off from the network in both directions, until `reconnect`. */
  cut(): Promise<void>;
  reconnect(): Promise<void>;
}

/** Maps image URIs to what the process runtime runs. `*` in a pattern stands for any text. */
export type ImageCatalog = Readonly<
  Record<
    string,
    { readonly command: readonly string[]; readonly environment?: Readonly<Record<string, string>> }
  >
>;

export class ContainerStartError extends Error {
  /** As in ECS's stopped reasons: `CannotPullContainerError`, `CannotStartContainerError`. */
  readonly code: string;

  constructor(code: string, message: string) {
    super(`${code}: ${message}`);
    this.name = 'ContainerStartError';
    this.code = code;
  }
}
