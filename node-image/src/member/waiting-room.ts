import { X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { ports } from '../../../contracts/etcd/addresses.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import type { Timing } from '../../../contracts/lib/timing.ts';
import { EtcdClient } from '../etcd/client.ts';
import { type Identity, tlsOf } from '../pki/store.ts';
import { WaitingPort } from './waiting-port.ts';

export interface WaitingRoomOptions {
  readonly ip: string;
  readonly log: Log;
  readonly timing: Timing;
  /** @default etcd's client port */
  readonly port?: number;
  /** @default the system's resolver */
  readonly addressesOf?: (name: string) => Promise<readonly string[]>;
}

const checkEveryMs = 500;
const statusMs = 1_000;
/** The port closes if a check takes longer, which only a failing resolver causes. */
const checkLimitMs = 3_000;
/** A client is sent back to DNS this often, in case it gets other answers than the nanny, as after a failover of its own name. */
const holdMs = 8_000;
/**
 * The longest time for which clients are held. It applies if this member has no DNS record any more, so that a released
 * client could not come back, and if the task has begun to stop. ECS kills a task after 120 s (`stopTimeoutSeconds`).
 */
const lastHoldMs = 100_000;
/**
 * How long a stopping task waits for the first clients. A client whose connection was refused tries again after a
 * second.
 */
const arrivalMs = 2_000;
/**
 * How long a stopping task waits for released clients to return. They may first try two silent addresses, each for a
 * third of gRPC's 20 s (`partialDeadline` in Go's net/dial.go).
 */
const returnMs = 15_000;

const systemAddressesOf = async (name: string): Promise<string[]> =>
  (await lookup(name, { all: true, family: 4 })).map(({ address }) => address);

/** The tenant's name follows `localhost` in a member's certificate (`memberNames` in lambdas/adapters/pki/x509-pki.ts). */
function dnsNameOf({ leaves }: Identity): string | undefined {
  const { subjectAltName = '' } = new X509Certificate(leaves.server.cert);
  return /DNS:localhost, DNS:([^,]+)/.exec(subjectAltName)?.[1];
}

/**
 * Keeps gRPC clients connected while the cluster is being replaced, so that their backoff does not grow to two minutes
 * (docs/development/nanny.md#the-waiting-room). The port is open only while the tenant's name resolves, and no etcd answers
 * at any of its addresses.
 */
export class WaitingRoom {
  readonly #options: WaitingRoomOptions;
  readonly #identity: () => Identity;
  #running: AbortController | undefined;
  #port: WaitingPort | undefined;
  /** The name's addresses at the previous check. */
  #addresses: readonly string[] = [];
  #expectsClientsUntilMs = 0;

  constructor(options: WaitingRoomOptions, identity: () => Identity) {
    this.#options = options;
    this.#identity = identity;
  }

  /** Call this when etcd has stopped for a replacement of the cluster. */
  start(): void {
    const name = dnsNameOf(this.#identity());
    if (this.#running !== undefined || name === undefined) return;
    this.#running = new AbortController();
    this.#expectsClientsUntilMs = this.#nowMs() + arrivalMs;
    void this.#run(name, this.#running.signal);
  }

  /** Releases all clients. etcd can listen on the port when this returns. */
  stop(): void {
    this.#running?.abort();
    this.#running = undefined;
    this.#close();
  }

  /** Resolves when no client needs this task any more, or when the task, which began to stop at that time, has to end. */
  async awaitLastClient(stoppingSince: Date): Promise<void> {
    const limitMs = stoppingSince.getTime() + lastHoldMs;
    while (this.#nowMs() < Math.min(limitMs, this.#expectsClientsUntilMs))
      await this.#options.timing.sleep(checkEveryMs);
  }

  readonly #nowMs = (): number => this.#options.timing.now().getTime();

  async #run(name: string, signal: AbortSignal): Promise<void> {
    const { addressesOf = systemAddressesOf, timing } = this.#options;
    while (!signal.aborted) {
      const closeIfLate = setTimeout(() => signal.aborted || this.#close(), checkLimitMs);
      const addresses = await addressesOf(name).catch(() => []);
      const isOutage = addresses.length > 0 && !(await this.#answersAtAny(addresses));
      clearTimeout(closeIfLate);
      if (signal.aborted) return;
      if (isOutage) this.#hold(addresses);
      else this.#close();
      await timing.sleep(checkEveryMs, signal);
    }
  }

  async #answersAtAny(addresses: readonly string[]): Promise<boolean> {
    const { ip, port = ports.client } = this.#options;
    const tls = tlsOf(this.#identity(), 'client');
    const clients = addresses
      .filter((address) => address !== ip)
      .map((address) => new EtcdClient(`https://${address}:${port}`, tls));
    const [answer] = await Promise.allSettled([Promise.any(clients.map((each) => each.status(statusMs)))]);
    for (const client of clients) client.close();
    return answer.status === 'fulfilled';
  }

  /** Keeps the port open, and releases the clients that should look up the name again. */
  #hold(addresses: readonly string[]): void {
    this.#port ??= this.#open();
    if (this.#port.hasClients) this.#expectsClientsUntilMs = this.#nowMs() + returnMs;
    // A new address releases all clients, because they may reach a new member that this nanny cannot.
    if (addresses.some((address) => !this.#addresses.includes(address))) this.#port.release();
    this.#port.release(this.#nowMs() - (addresses.includes(this.#options.ip) ? holdMs : lastHoldMs));
    this.#addresses = addresses;
  }

  #open(): WaitingPort {
    const { ip: host, port = ports.client, log } = this.#options;
    log.info('No member serves: gRPC clients can wait at this one');
    return new WaitingPort({ host, port }, tlsOf(this.#identity(), 'server'), this.#nowMs, ({ message }) =>
      log.warn(`Clients cannot wait at this member: ${message}`),
    );
  }

  #close(): void {
    if (this.#port?.hasClients) this.#options.log.info('Releasing the waiting clients');
    this.#port?.close();
    this.#port = undefined;
    this.#expectsClientsUntilMs = 0;
  }
}
