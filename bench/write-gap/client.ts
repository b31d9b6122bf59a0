import type { KeyPair } from '../../test/e2e/support/cloud/clients.ts';
import { manyEndpoints } from '../../test/e2e/support/load/many-endpoints.ts';
import { compare } from '../../test/e2e/support/load/read-back.ts';
import { type Answer, cachingResolver, noteChange, type Ttls } from './resolver.ts';

const writeEveryMs = 50;
const timeoutMs = 1_000;
const prefix = 'write-gap/';

export interface Write {
  readonly number: number;
  /** The time of the acknowledgement. */
  readonly at: number;
  readonly address: string;
  readonly revision: number;
  readonly clusterId: string;
}

export interface Observed {
  /** The acknowledged writes, in the order of their acknowledgements. */
  readonly writes: readonly Write[];
  /** The times at which writes were started. */
  readonly attempts: readonly number[];
  /** The changes of the DNS records, and of the client's cache. */
  readonly records: readonly Answer[];
  readonly cached: readonly Answer[];
}

export interface NameClient extends Observed {
  /** Stops writing, and reads the keys through each of these endpoints. @returns the writes that one of them lacks */
  missingAt(endpoints: readonly string[]): Promise<Write[]>;
  close(): void;
}

/**
 * A gRPC client that knows only a tenant's DNS name. It writes new keys at a fixed rate, whether or not earlier writes
 * were answered, and uses only the addresses of its cached DNS answer.
 * @param lookUp returns the name's current DNS records
 */
export function startClient(
  dnsEndpoint: string,
  credentials: KeyPair,
  lookUp: () => readonly string[],
  ttls: Ttls,
): NameClient {
  const { hostname, port } = new URL(dnsEndpoint);
  const etcd = manyEndpoints(credentials, hostname);
  const resolve = cachingResolver(lookUp, ttls);
  const writes: Write[] = [];
  const attempts: number[] = [];
  const records: Answer[] = [];
  const cached: Answer[] = [];

  const put = (number: number) =>
    etcd.call(timeoutMs, async (client, deadline, endpoint) => {
      const { header } = await client
        .put(`${prefix}${number}`)
        .value('x'.repeat(256))
        .options({ deadline })
        .exec();
      const address = new URL(endpoint).hostname;
      writes.push({
        number,
        at: Date.now(),
        address,
        revision: Number(header.revision),
        clusterId: header.cluster_id,
      });
    });
  const timer = setInterval(() => {
    const now = Date.now();
    noteChange(records, now, lookUp());
    const addresses = resolve(now);
    if (noteChange(cached, now, addresses))
      etcd.use(addresses.map((address) => `https://${address}:${port}`));
    // A write that fails is part of the gap, and is not retried.
    put(attempts.push(now) - 1).catch(() => {});
  }, writeEveryMs);

  return {
    writes,
    attempts,
    records,
    cached,
    async missingAt(endpoints) {
      clearInterval(timer);
      const acknowledged = new Map(writes.map(({ number, revision }) => [number, revision]));
      const lost = new Set(
        (await compare(etcd, endpoints, prefix, { acknowledged, next: attempts.length })).lost,
      );
      return writes.filter(({ number }) => lost.has(number));
    },
    close() {
      clearInterval(timer);
      etcd.close();
    },
  };
}
