/** The function's process has died, so none of its remaining work happens. */
export class CrashError extends Error {}

export interface PortCall {
  readonly invocation: number;
  readonly port: string;
  readonly method: string;
  /** No other call of its invocation was in progress meanwhile. */
  alone: boolean;
}

/** Calls that have no effect outside the function. */
const reads = [
  'get',
  'getOperation',
  'listOperations',
  'status',
  'log',
  'describe',
  'list',
  'listInstances',
  'result',
  'unhealthyTenants',
];

/** When a process dies: at its n-th port call counted over all invocations of the watched function. */
export interface CrashPoint {
  readonly call: number;
  readonly when: 'before' | 'after';
}

export interface Write {
  readonly port: string;
  readonly method: string;
  /** Its number among all calls, from 1. */
  readonly call: number;
}

export const writesOf = (calls: readonly PortCall[]): Write[] =>
  calls.flatMap(({ port, method }, index) =>
    reads.includes(method) ? [] : [{ port, method, call: index + 1 }],
  );

export const isEvent = ({ method }: Write): boolean => method === 'appendEvent';

/**
 * Call numbers of the first write of each method, and of every sixth write. A function that waits repeats the same
 * calls.
 */
export function sampledWrites(calls: readonly PortCall[]): number[] {
  const writes = writesOf(calls).filter((write) => !isEvent(write));
  return writes
    .filter(
      ({ method }, index) =>
        writes.findIndex((other) => other.method === method) === index || index % 6 === 0,
    )
    .map(({ call }) => call);
}

/**
 * Call numbers of the writes that make a new sequence with the `before` writes ahead of them. Repeated sequences count
 * as one case.
 */
export function firstOfEachStretch(writes: readonly Write[], before: number): number[] {
  const seen = new Set<string>();
  return writes.flatMap(({ call }, nth) => {
    const stretch = writes.slice(Math.max(0, nth - before), nth + 1);
    const key = stretch.map(({ port, method }) => `${port}.${method}`).join(' ');
    if (seen.has(key)) return [];
    seen.add(key);
    return [call];
  });
}

/** A crash point with a name that people can read. */
export interface Death extends CrashPoint {
  readonly name: string;
}

/**
 * Crashes before and after these calls, but only one for each state of the world: a crash before a call is the same as
 * one after the write before it, and a read changes nothing.
 * @param numbers of calls, from 1; all when absent
 */
export function deathsAt(
  calls: readonly PortCall[],
  numbers: readonly number[] = calls.map((_, index) => index + 1),
): Death[] {
  const seen = new Set<string>();
  return numbers.flatMap((call) =>
    (['before', 'after'] as const).flatMap((when) => {
      const state = stateAt(calls, { call, when });
      if (seen.has(state)) return [];
      seen.add(state);
      const { port, method, invocation } = calls[call - 1]!;
      return [{ call, when, name: `${when} call ${call}: ${port}.${method} of invocation ${invocation}` }];
    }),
  );
}

function stateAt(calls: readonly PortCall[], { call, when }: CrashPoint): string {
  const own = calls[call - 1]!;
  const isRead = reads.includes(own.method);
  if (!own.alone || (when === 'after' && !isRead)) return `${when} ${call}`;
  const written = calls.findLastIndex(
    ({ invocation, method }, index) =>
      index < call - 1 && invocation === own.invocation && !reads.includes(method),
  );
  return written < 0 ? `the beginning of ${own.invocation}` : `after ${written + 1}`;
}

interface Process {
  dead: boolean;
  readonly open: Set<PortCall>;
}

/**
 * Sits between a function and its ports: records every call and kills the process at the wanted one. A dead process's
 * later calls fail too, so no `catch` or `finally` can undo the crash.
 */
export class CrashingPorts {
  readonly calls: PortCall[] = [];
  #point: CrashPoint | undefined;
  crashed = false;
  /** Called before each call of a port, with its number. */
  onCall: (number: number) => void = () => undefined;
  #invocations = 0;

  constructor(point?: CrashPoint) {
    this.#point = point;
  }

  /** Sets the next crash and forgets all earlier calls. */
  arm(point: CrashPoint): void {
    this.calls.length = 0;
    this.#point = point;
  }

  /** The ports for one invocation. */
  invocation<T extends Record<string, object>>(ports: T): T {
    const invocation = ++this.#invocations;
    const process: Process = { dead: false, open: new Set() };
    const wrapped = Object.entries(ports).map(([port, target]) => [
      port,
      new Proxy(target, {
        get: (object, method: string) => {
          const member = Reflect.get(object, method) as unknown;
          if (typeof member !== 'function') return member;
          // This only computes: it is no call to the outside.
          if (method === 'fingerprint') return member.bind(object);
          // Time and ids are not calls to the outside; but a dead process does not wake up again.
          if (port === 'clock' || port === 'ids' || port === 'log') {
            return (...args: unknown[]) => {
              if (process.dead && method === 'sleep') throw new CrashError('dead');
              return member.apply(object, args);
            };
          }
          return (...args: unknown[]) =>
            this.#call(process, { invocation, port, method, alone: true }, member.bind(object, ...args));
        },
      }),
    ]);
    return Object.fromEntries(wrapped) as T;
  }

  async #call(process: Process, call: PortCall, run: () => unknown): Promise<unknown> {
    if (process.dead) throw new CrashError('dead');
    for (const other of process.open) call.alone = other.alone = false;
    process.open.add(call);
    const number = this.calls.push(call);
    this.onCall(number);
    const here = this.#point?.call === number;
    if (here && this.#point?.when === 'before') this.#die(process);
    const outcome = await Promise.resolve()
      .then(run)
      .then(
        (value) => ({ value }),
        (error: unknown) => ({ error }),
      );
    process.open.delete(call);
    if (here) this.#die(process);
    if (process.dead) throw new CrashError('dead');
    if ('error' in outcome) throw outcome.error;
    return outcome.value;
  }

  #die(process: Process): never {
    process.dead = true;
    this.crashed = true;
    throw new CrashError('the process dies here');
  }
}
