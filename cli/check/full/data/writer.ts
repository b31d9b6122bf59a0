import { credentialFilesIn } from '../../../../contracts/api/connection/connection.ts';
import { messageOf } from '../../../../contracts/lib/errors.ts';
import { EtcdClient } from '../../../../node-image/src/etcd/client.ts';
import { readClientTls } from '../../../credentials/client-files.ts';
import { CliError } from '../../../system/errors.ts';
import type { World } from '../../../system/world.ts';
import { differences, keyPrefix, valueFor, type Write } from './ledger.ts';
import type { Route } from './route.ts';

/** Its `sleep` throws once the run is interrupted. */
export type Clock = Pick<World, 'now' | 'sleep'>;

/** That of the clients with which the published gaps were measured. */
const requestTimeoutMs = 5_000;
const writeIntervalMs = 200;
/** Long enough for a resolver to forget an empty answer, and for a tunnel to open again. */
const patienceMs = 300_000;
/** etcd allows 128 operations in a transaction (--max-txn-ops). */
const batchKeys = 100;

/** One client of one tenant, which writes new keys until it is stopped. */
export class Writer {
  writes: Write[] = [];
  readonly #tenantId: string;
  readonly #route: Route;
  readonly #folder: string;
  #client: Promise<EtcdClient> | undefined;
  #nextKey = 0;
  #lastWriteAt = 0;
  #gapMs = 0;
  #lastError = 'none';
  #isStopped = false;
  #loop: Promise<void> | undefined;

  /** @param folder has the client's certificate */
  constructor(tenantId: string, route: Route, folder: string) {
    this.#tenantId = tenantId;
    this.#route = route;
    this.#folder = folder;
  }

  /** @throws CliError if the tenant does not answer within this time */
  async reach(clock: Clock, withinMs = patienceMs): Promise<void> {
    await this.#retry(clock, () => this.#use((client) => client.status(requestTimeoutMs)), withinMs);
  }

  async load(clock: Clock, keys: number): Promise<void> {
    for (let done = 0; done < keys; done += batchKeys) await this.#retry(clock, () => this.#write(batchKeys));
  }

  start(clock: Clock): void {
    this.#lastWriteAt = clock.now().getTime();
    this.#loop = this.#keepWriting(clock);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#loop;
    this.disconnect();
    await this.#route.close();
  }

  /** The next request opens a new connection, with the certificate that is in the folder by then. */
  disconnect(): void {
    // Whoever asked for a connection that failed has got its error.
    this.#client?.then(
      (client) => client.close(),
      () => {},
    );
    this.#client = undefined;
  }

  /**
   * Waits for one more write, and then reads all keys.
   * @returns their number, and the longest time between two writes since the previous call
   * @throws CliError if writes do not resume, or the keys differ from the acknowledged writes
   */
  async verify(clock: Clock): Promise<{ keys: number; gapMs: number }> {
    const since = clock.now().getTime();
    await this.#retry(clock, async () => {
      if (this.#lastWriteAt <= since) throw new Error(`writes fail with: ${this.#lastError}`);
    });
    const gapMs = this.#gapMs;
    const writes = [...this.writes];
    const found = differences(writes, await this.#readAll(clock));
    // On a slow tunnel, these reads delay the writes.
    this.#gapMs = 0;
    if (found.length > 0)
      throw new CliError(`The data of "${this.#tenantId}" is wrong: ${found.join('; ')}.`);
    return { keys: writes.filter(({ isDiscarded }) => !isDiscarded).length, gapMs };
  }

  async #keepWriting(clock: Clock): Promise<void> {
    while (!this.#isStopped) {
      try {
        await this.#write(1);
        const now = clock.now().getTime();
        this.#gapMs = Math.max(this.#gapMs, now - this.#lastWriteAt);
        this.#lastWriteAt = now;
      } catch (error) {
        this.#lastError = messageOf(error);
      }
      await clock.sleep(writeIntervalMs);
    }
  }

  /** Each attempt has new keys, so that a key's revision is known exactly. */
  async #write(count: number): Promise<void> {
    const keys = Array.from({ length: count }, () => `${keyPrefix}${this.#tenantId}/${this.#nextKey++}`);
    const success = keys.map((key) => ({
      put: { key: Buffer.from(key), value: valueFor(key), lease: '0', prevKv: false },
      range: undefined,
      deleteRange: undefined,
    }));
    const { header } = await this.#use((client) => client.call('txn', { success }, requestTimeoutMs));
    const position = { clusterId: header!.clusterId, revision: Number(header!.revision) };
    this.writes.push(...keys.map((key) => ({ key, ...position })));
  }

  async #readAll(clock: Clock): Promise<Map<string, Buffer>> {
    const stored = new Map<string, Buffer>();
    const rangeEnd = Buffer.from(`${keyPrefix}~`);
    for (let from = keyPrefix; ; ) {
      const request = { key: Buffer.from(from), rangeEnd, limit: '250' };
      const { kvs, more } = await this.#retry(clock, () =>
        this.#use((client) => client.call('range', request)),
      );
      for (const { key, value } of kvs) stored.set(key.toString(), value);
      if (!more) return stored;
      from = `${kvs.at(-1)!.key}\0`;
    }
  }

  async #retry<T>(clock: Clock, attempt: () => Promise<T>, withinMs = patienceMs): Promise<T> {
    const end = clock.now().getTime() + withinMs;
    for (;;) {
      try {
        return await attempt();
      } catch (cause) {
        if (clock.now().getTime() > end)
          throw new CliError(
            `"${this.#tenantId}" did not answer for ${withinMs / 1000} s: ${messageOf(cause)}`,
            {
              code: 'unreachable',
              cause,
            },
          );
      }
      await clock.sleep(writeIntervalMs);
    }
  }

  async #use<T>(request: (client: EtcdClient) => Promise<T>): Promise<T> {
    this.#client ??= this.#connect();
    const client = this.#client;
    try {
      return await request(await client);
    } catch (error) {
      if (this.#client === client) this.disconnect();
      throw error;
    }
  }

  async #connect(): Promise<EtcdClient> {
    const tls = await readClientTls(credentialFilesIn(this.#folder));
    return new EtcdClient(await this.#route.url(), tls);
  }
}
