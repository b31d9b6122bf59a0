import type { ContainerExit, ContainerSpec } from '../runtime.ts';

/** The subnet of one zone. */
export interface ZoneNetwork {
  readonly zone: string;
  readonly cidr: string;
  /** Address of this machine in it. */
  readonly gateway: string;
}

/** The operations in which Docker and runc differ. container-runtime.ts does the rest for both. */
export interface ContainerEngine {
  /**
   * Removes the containers and networks of a cloud that was killed.
   * @returns the ids of those containers
   */
  removeLeftovers(): Promise<string[]>;
  /**
   * Containers in all of these networks reach each other from their own addresses, because etcd checks a peer's source
   * address against its certificate. They have no other route.
   * @throws ContainerStartError
   */
  createNetwork(network: ZoneNetwork): Promise<void>;
  removeNetworks(): Promise<void>;
  /** @throws ContainerStartError */
  run(spec: ContainerSpec, network: ZoneNetwork): Promise<EngineContainer>;
}

export interface EngineContainer {
  readonly id: string;
  /** Of its first process on this machine; 0 if that has already exited. */
  readonly pid: number;
  /** Settles when its log is complete, and its name and address are free for the next start. */
  readonly exited: Promise<ContainerExit>;
  kill(signal: NodeJS.Signals): Promise<unknown>;
  pause(on: boolean): Promise<unknown>;
  connect(on: boolean): Promise<unknown>;
  /** @returns the exit code of the command */
  exec(command: readonly string[]): Promise<number>;
}
