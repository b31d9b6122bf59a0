import { TransientError } from '../../contracts/lib/errors.ts';
import type { Clock } from '../../lambdas/engine/ports/clock.ts';
import { CrashError } from '../fakes/sim/crash.ts';
import { type Random, randomOf } from '../fakes/sim/random.ts';
import type { VirtualClock } from '../fakes/sim/virtual-clock.ts';
import type { Fault, Service, Timed } from './script.ts';

type Kind = Fault['kind'];
export type FaultOf<K extends Kind> = Timed<Extract<Fault, { kind: K }>>;

/** With this many messages in the queues no further one is doubled. */
const mostDoubled = 12;

/**
 * Calls that random faults spare. S3 fails only as a whole. Nearly no tenant has a tombstone, so a fault while
 * looking for one would be wasted.
 */
const isSpared = (port: string, method: string): boolean =>
  ['ids', 'log', 'objects', 'descriptors', 'resolver'].includes(port) ||
  method === 'fingerprint' ||
  method === 'listTombstones';

/** The service behind a call, if a fault can take that service down. */
function serviceOf(port: string, method: string): Service | undefined {
  if (port === 'runtime') return method === 'launch' || method === 'stop' ? undefined : 'ecs-reads';
  return servicesByPort[port];
}
const servicesByPort: Readonly<Record<string, Service>> = {
  names: 'cloud-map',
  objects: 's3',
  descriptors: 's3',
  volumes: 'ec2',
};

interface Active<F = Timed<Fault>> {
  readonly fault: F;
  readonly random: Random;
}
const none: readonly Active[] = [];

interface Process {
  dead: boolean;
  readonly endsAt: number;
}

/** The active faults, and their effects on the calls of functions. */
export class Weather {
  readonly #on = new Map<number, Active>();
  /** The same by kind, which each call of a port asks for several times. */
  readonly #byKind = new Map<Kind, readonly Active[]>();
  readonly #clock: VirtualClock;
  readonly #seed: number;
  /** Without faults some calls take time too, so that reconciles overlap. */
  readonly #calm: Random;
  /** The lasting faults that have begun, each with the function that ends it. */
  readonly #lasting = new Map<Timed<Fault>, () => void>();

  constructor(clock: VirtualClock, seed: number) {
    this.#clock = clock;
    this.#seed = seed;
    this.#calm = randomOf(seed, 'calls');
  }

  begin(fault: Timed<Fault>): void {
    this.#on.set(fault.id, { fault, random: randomOf(this.#seed, `fault ${fault.id}`) });
    this.#group();
  }

  end(fault: Timed<Fault>): void {
    this.#on.delete(fault.id);
    this.#group();
  }

  #group(): void {
    this.#byKind.clear();
    for (const each of this.#on.values())
      this.#byKind.set(each.fault.kind, [...(this.#byKind.get(each.fault.kind) ?? []), each]);
  }

  on<K extends Kind>(kind: K): readonly Active<FaultOf<K>>[] {
    return (this.#byKind.get(kind) ?? none) as unknown as readonly Active<FaultOf<K>>[];
  }

  /** The fault stays until `endLasting`. */
  keep(fault: Timed<Fault>, end: () => void): void {
    this.#lasting.set(fault, end);
  }

  endLasting(): void {
    for (const end of this.#lasting.values()) end();
    this.#lasting.clear();
  }

  get hasLasting(): boolean {
    return this.#lasting.size > 0;
  }

  /** The lasting faults in a few words. */
  describeLasting(): string {
    const names = [...this.#lasting.keys()].map((fault) => {
      if (fault.kind === 'zone-out') return `zone-out: ${fault.how}`;
      if (fault.kind === 'service-down') return `${fault.service} is down`;
      return fault.kind === 'cannot-serve' ? fault.failure : fault.kind;
    });
    return names.join(', ') || 'no lasting fault';
  }

  isDown(service: Service | undefined): boolean {
    return service !== undefined && this.on('service-down').some(({ fault }) => fault.service === service);
  }

  /** The zones that are out in one of these ways, or in any way. */
  zonesOut(...how: FaultOf<'zone-out'>['how'][]): Set<string> {
    const faults = this.on('zone-out').filter(({ fault }) => how.length === 0 || how.includes(fault.how));
    return new Set(faults.map(({ fault }) => fault.zone));
  }

  defragmentationMs(): number {
    return Math.max(0, ...this.on('slow-defragmentation').map(({ fault }) => fault.ms));
  }

  /** How late each copy of a message comes, ms. */
  deliveries(waiting: number, random: Random): number[] {
    let [copies, lateMs] = [1, 20];
    for (const { fault, random: its } of this.on('messages')) {
      if (its.chance(fault.lost)) copies = 0;
      // A reconcile that finds the tenant busy sends its message again. If each of those were doubled, there would soon
      // be far more messages than SQS ever causes.
      else if (waiting < mostDoubled && its.chance(fault.doubled)) copies += 1;
      if (its.chance(0.5)) lateMs += its.int(0, fault.lateMs);
    }
    return Array.from({ length: copies }, () => lateMs + random.int(0, 30));
  }

  /** The ports as one invocation of a function has them. Lambda ends it at its time-out, whatever it waits for. */
  invocation<T extends Record<string, object>>(ports: T, timeoutMs: number): T {
    const process: Process = { dead: false, endsAt: this.#clock.nowMs + timeoutMs };
    const jumpMs = this.on('clock').reduce((sum, { fault }) => sum + fault.jumpMs, 0);
    const wrapped = { ...ports } as Record<string, object>;
    for (const port in wrapped) {
      wrapped[port] =
        port === 'clock'
          ? this.#clockOf(process, jumpMs)
          : new Proxy(wrapped[port]!, {
              get: (object, method: string) => this.#member(process, port, object, method),
            });
    }
    return wrapped as T;
  }

  #member(process: Process, port: string, object: object, method: string): unknown {
    const member = (object as Record<string, unknown>)[method];
    if (typeof member !== 'function') return member;
    const service = serviceOf(port, method);
    if (this.isDown(service)) return () => Promise.reject(new TransientError(`${service} is unavailable`));
    const slow = port === 'objects' && method === 'list' ? this.on('slow-listings')[0] : undefined;
    if (slow) {
      return (...args: unknown[]) =>
        this.#wait(process, slow.fault.ms).then(() => member.apply(object, args));
    }
    if (isSpared(port, method)) return member.bind(object);
    return (...args: unknown[]) => this.#call(process, () => member.apply(object, args));
  }

  /** The clock of a function's host may be wrong. */
  #clockOf(process: Process, jumpMs: number): Clock {
    return { now: () => new Date(this.#clock.nowMs + jumpMs), sleep: (ms) => this.#wait(process, ms) };
  }

  async #call(process: Process, run: () => unknown): Promise<unknown> {
    if (process.dead) throw new CrashError('dead');
    const crash = this.#when('crashes');
    if (crash === 'before') this.#die(process);
    const throttled = this.#when('throttling');
    if (throttled === 'before') throw new TransientError('Rate exceeded');
    const ms = this.#slowness();
    if (ms > 0) await this.#wait(process, ms);
    const result = await run();
    if (crash) this.#die(process);
    // The call was carried out, but its answer was lost.
    if (throttled) throw new TransientError('socket hang up');
    if (process.dead) throw new CrashError('dead');
    return result;
  }

  async #wait(process: Process, ms: number): Promise<void> {
    if (process.dead) throw new CrashError('dead');
    const left = process.endsAt - this.#clock.nowMs;
    await this.#clock.sleep(Math.max(0, Math.min(ms, left)));
    if (ms >= left) this.#die(process);
    if (process.dead) throw new CrashError('dead');
  }

  /** Whether such a fault hits a call before or after its effect, if at all. */
  #when(kind: 'crashes' | 'throttling'): 'before' | 'after' | undefined {
    for (const { fault, random } of this.on(kind)) {
      if (random.chance(fault.share)) return random.chance(0.5) ? 'after' : 'before';
    }
    return undefined;
  }

  #slowness(): number {
    let ms = this.#calm.chance(0.1) ? this.#calm.int(1, 40) : 0;
    for (const { fault, random } of [...this.on('slow-calls'), ...this.on('stalls')]) {
      if (random.chance(fault.share)) ms += random.int(1, fault.ms);
    }
    return ms;
  }

  #die(process: Process): never {
    process.dead = true;
    throw new CrashError('the process dies here');
  }
}
