/** Which parts of a task's size the process runtime enforces. */
export const limitModes = ['none', 'memory', 'memory-and-cpu'] as const;
export type LimitMode = (typeof limitModes)[number];

export interface ContainerLimits {
  readonly memoryBytes: number;
  /** Processor time per unit of real time: 0.5 is half a vCPU. undefined: no limit. */
  readonly cpus: number | undefined;
}

/** The limits of one container, from before its first process starts until its last process has ended. */
export interface Confinement {
  /** The launcher writes the pid of the container's first process to each of these files. */
  readonly joinFiles: readonly string[];
  started(processGroup: number): void;
  /** Call it when no process is left. Reports whether any process was killed for exceeding the memory limit. */
  release(): Promise<{ readonly outOfMemory: boolean }>;
}

export interface Limiter {
  /** The mechanism, for the log. */
  readonly how: string;
  confine(limits: ContainerLimits): Confinement;
  /** Removes what a local cloud that was killed has left behind. */
  removeLeftovers(): void;
}

/** The period of the kernel's CPU bandwidth control by default (Documentation/scheduler/sched-bwc.rst). */
export const cpuPeriodMs = 100;
