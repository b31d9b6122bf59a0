import * as https from 'node:https';

const timeoutMs = 2_000;
/** Calls closer together than this return the same result, so that two callers do not halve each other's interval. */
const shortestMs = 900;
/**
 * Percentiles cover the last 30 s, because a single second can mislead. A stalling disk has good seconds, a healthy
 * disk has an occasional bad one, and a cluster with few writes has seconds without any sample.
 */
const windowMs = 30_000;

const names = {
  fsyncP99Ms: 'etcd_disk_wal_fsync_duration_seconds',
  commitP99Ms: 'etcd_disk_backend_commit_duration_seconds',
} as const;
type Name = keyof typeof names;
/** Increases with each change of users, roles and permissions. */
const authRevisionName = 'etcd_debugging_auth_revision';
const putBytesName = 'etcd_debugging_mvcc_total_put_size_in_bytes';
const committedName = 'etcd_server_proposals_committed_total';
const walBytesName = 'etcd_disk_wal_write_bytes_total';
/** The first text after the last metric that is read here. */
const endMark = '# HELP etcd_server_proposals_failed_total';

/** Cumulative counts by upper bound in seconds, ascending; the last bound is Infinity. */
export type Histogram = readonly { readonly le: number; readonly count: number }[];
export type Histograms = Readonly<Record<Name, Histogram>>;
export type DiskLatency = Readonly<Partial<Record<Name, number>>>;

/** Both numbers are from the same sample. */
export interface LogProgress {
  readonly raftIndex: number;
  /** What etcd has written to its write-ahead log since its start. */
  readonly walBytes: number;
}

/** The 99th percentiles of etcd's disk latencies over the last 30 s, sampled from its metrics. */
export class LatencyProbe {
  readonly #url: URL;
  readonly #agent: () => https.Agent;
  readonly #window = new LatencyWindow();
  #latency: DiskLatency | undefined;
  #authRevision: number | undefined;
  #putBytes: number | undefined;
  #log: LogProgress | undefined;

  constructor(metricsUrl: string, agent: () => https.Agent) {
    this.#url = new URL('/metrics', metricsUrl);
    this.#agent = agent;
  }

  /** The revision of etcd's users, roles and permissions in the last sample. Undefined if that sample failed. */
  get authRevision(): number | undefined {
    return this.#authRevision;
  }

  /** The size of all keys and values that etcd has put since its start, at the last successful check. */
  get putBytes(): number | undefined {
    return this.#putBytes;
  }

  /** Undefined if the last sample failed, or etcd has not committed anything since its start. */
  get log(): LogProgress | undefined {
    return this.#log;
  }

  /** Returns undefined until there are two samples, and after a failed sample. */
  async sample(nowMs: number): Promise<DiskLatency | undefined> {
    if (nowMs - this.#window.lastAt < shortestMs) return this.#latency;
    try {
      const text = await this.#fetch();
      const histograms = {
        fsyncP99Ms: parse(text, names.fsyncP99Ms),
        commitP99Ms: parse(text, names.commitP99Ms),
      };
      this.#latency = this.#window.add(histograms, nowMs);
      this.#authRevision = gaugeOf(text, authRevisionName);
      this.#putBytes = gaugeOf(text, putBytesName);
      const [raftIndex, walBytes] = [gaugeOf(text, committedName), gaugeOf(text, walBytesName)];
      this.#log = raftIndex && walBytes !== undefined ? { raftIndex, walBytes } : undefined;
    } catch {
      this.#log = undefined;
      this.#window.clear();
      this.#latency = undefined;
      this.#authRevision = undefined;
    }
    return this.#latency;
  }

  async #fetch(): Promise<string> {
    return await new Promise<string>((resolve, reject) => {
      const request = https.get(this.#url, { agent: this.#agent(), timeout: timeoutMs }, (response) => {
        const chunks: Buffer[] = [];
        let complete = false;
        response.on('data', (chunk: Buffer) => {
          // etcd sorts by name: of 160 kB the first half is enough. The rest is read, so that the connection can be used
          // again, but not kept.
          if (complete) return;
          chunks.push(chunk);
          complete = Buffer.concat(chunks.slice(-2)).includes(endMark);
        });
        response.on('error', reject);
        response.on('end', () => {
          if (response.statusCode === 200) resolve(Buffer.concat(chunks).toString('latin1'));
          else reject(new Error(`/metrics answered ${response.statusCode}`));
        });
      });
      request.on('timeout', () => request.destroy(new Error('no answer')));
      request.on('error', reject);
    });
  }
}

/** The samples of the last 30 s. */
export class LatencyWindow {
  /** Samples of one run of etcd, oldest first: the last one before the window, if any, and all later ones. */
  #samples: { readonly histograms: Histograms; readonly at: number }[] = [];

  get lastAt(): number {
    return this.#samples.at(-1)?.at ?? Number.NEGATIVE_INFINITY;
  }

  /** @returns undefined until there are two samples to compare; a name is missing when nothing was counted for it */
  add(histograms: Histograms, at: number): DiskLatency | undefined {
    const before = this.#samples.at(-1);
    if (before && hasRestarted(before.histograms, histograms)) this.clear();
    this.#samples.push({ histograms, at });
    while (at - (this.#samples[1]?.at ?? at) >= windowMs) this.#samples.shift();
    return this.#samples.length > 1 ? between(this.#samples[0]!.histograms, histograms) : undefined;
  }

  clear(): void {
    this.#samples = [];
  }
}

function between(before: Histograms, now: Histograms): DiskLatency {
  const latency: Partial<Record<Name, number>> = {};
  for (const name of Object.keys(names) as Name[]) {
    const p99 = percentile(before[name], now[name], 0.99);
    if (p99 !== undefined) latency[name] = Math.round(p99 * 10_000) / 10;
  }
  return latency;
}

const countOf = (histogram: Histogram): number => histogram.at(-1)?.count ?? 0;

/** The counts never decrease while etcd runs. */
const hasRestarted = (before: Histograms, now: Histograms): boolean =>
  (Object.keys(names) as Name[]).some(
    (name) => countOf(now[name]) < countOf(before[name]) || now[name].length !== before[name].length,
  );

/** A number without labels in Prometheus' text format. */
export function gaugeOf(text: string, name: string): number | undefined {
  const start = text.indexOf(`\n${name} `);
  if (start < 0) return undefined;
  const value = Number(text.slice(start + name.length + 2, text.indexOf('\n', start + 1)));
  return Number.isFinite(value) ? value : undefined;
}

/** A histogram without labels in Prometheus' text format. */
export function parse(text: string, name: string): Histogram {
  const start = text.indexOf(`\n${name}_bucket{`);
  const end = text.indexOf(`\n${name}_sum`, start);
  if (start < 0 || end < 0) return [];
  return text
    .slice(start + 1, end)
    .split('\n')
    .map((line) => {
      const [, le, count] = /le="([^"]+)"\} (\S+)/.exec(line) ?? [];
      return { le: le === '+Inf' ? Number.POSITIVE_INFINITY : Number(le), count: Number(count) };
    });
}

/**
 * A percentile, in seconds, of the observations between two samples, interpolated within its bucket as Prometheus does
 * it. undefined when nothing was counted.
 */
export function percentile(before: Histogram, now: Histogram, share: number): number | undefined {
  const since = now.map(({ le, count }, n) => ({ le, count: count - before[n]!.count }));
  const wanted = (since.at(-1)?.count ?? 0) * share;
  if (wanted <= 0) return undefined;
  const n = since.findIndex(({ count }) => count >= wanted);
  const from = since[n - 1] ?? { le: 0, count: 0 };
  const { le, count } = since[n]!;
  if (le === Number.POSITIVE_INFINITY) return from.le;
  return from.le + ((le - from.le) * (wanted - from.count)) / (count - from.count);
}
