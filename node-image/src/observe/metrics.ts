import * as https from 'node:https';
import type { Log } from '../../../contracts/lib/log.ts';
import type { NannyStatus } from '../../../contracts/wire/admin.ts';
import { type ProbeKind, unfinishedMs } from '../../../contracts/wire/probes.ts';
import { LeaseCount } from './lease-count.ts';
import { MetricsLog } from './metrics-log.ts';
import type { Observer } from './observer.ts';
import { counterOf, gaugeOf, type Histogram, parse, percentile } from './prometheus.ts';

const timeoutMs = 2_000;
/** Calls closer together than this return the same result, so that two callers do not halve each other's interval. */
const shortestMs = 700;
/**
 * Percentiles cover the last 30 s, because a single second can mislead. A stalling disk has good seconds, a healthy
 * disk has an occasional bad one, and a cluster with few writes has seconds without any sample.
 */
const windowMs = 30_000;

const histogramNames = {
  fsyncP99Ms: 'etcd_disk_wal_fsync_duration_seconds',
  commitP99Ms: 'etcd_disk_backend_commit_duration_seconds',
} as const;
type Name = keyof typeof histogramNames;
/** -1 before the first compaction (`NewStore` in storage/mvcc/kvstore.go). */
const compactRevisionName = 'etcd_debugging_mvcc_compact_revision';
const putBytesName = 'etcd_debugging_mvcc_total_put_size_in_bytes';
/** These count each operation of a transaction (`metricsTxnWrite` in storage/mvcc/metrics_txn.go). */
const changeNames = ['etcd_mvcc_put_total', 'etcd_mvcc_delete_total'];
const watchersName = 'etcd_debugging_mvcc_watcher_total';
const keysName = 'etcd_debugging_mvcc_keys_total';
const deniedReadLabels = 'grpc_code="PermissionDenied",grpc_method="Range"';
const committedName = 'etcd_server_proposals_committed_total';
const walBytesName = 'etcd_disk_wal_write_bytes_total';
/** The first text after the last metric that every sample needs. */
const endMark = '# HELP etcd_server_proposals_failed_total';

export type Histograms = Readonly<Record<Name, Histogram>>;
export type DiskLatency = Readonly<Partial<Record<Name, number>>>;

type Revisions = Pick<NannyStatus, 'compactRevision'>;

/** Both numbers are from the same sample. */
export interface LogProgress {
  readonly raftIndex: number;
  /** What etcd has written to its write-ahead log since its start. */
  readonly walBytes: number;
}

/** What etcd has applied since its start. */
export interface WriteTotals {
  /** Puts and deletions. The deletion of a range counts once. */
  readonly changes: number;
  /** The size of all keys and values that were put. */
  readonly putBytes: number;
}

/**
 * Samples etcd's /metrics about once a second. The main result is the 99th percentile of each disk latency over the last
 * 30 s. The same sample gives the revisions and counters of the getters, and feeds `MetricsLog`.
 */
export class LatencyProbe {
  readonly #url: URL;
  readonly #agent: () => https.Agent;
  readonly #metricsLog: MetricsLog;
  readonly #leases: LeaseCount;
  readonly #window = new LatencyWindow();
  #latency: DiskLatency | undefined;
  #revisions: Revisions = {};
  #writes: WriteTotals | undefined;
  #watchers: number | undefined;
  #keys: number | undefined;
  #deniedReads: number | undefined;
  #logProgress: LogProgress | undefined;
  #syncs: { seconds: number; count: number } | undefined;
  /**
   * Receives two timings that show whether the member is slow: how long etcd took to answer (`processor`), and the mean
   * duration of its log syncs (`disk`).
   */
  onProbe: (kind: ProbeKind, ms: number) => void = () => undefined;

  constructor(metricsUrl: string, agent: () => https.Agent, observer: Pick<Observer, 'client'>, log: Log) {
    this.#leases = new LeaseCount(() => observer.client());
    this.#metricsLog = new MetricsLog(log);
    this.#url = new URL('/metrics', metricsUrl);
    this.#agent = agent;
  }

  /** From the last sample. Empty if that sample failed. */
  get revisions(): Revisions {
    return this.#revisions;
  }

  /** From the last successful sample. */
  get writes(): WriteTotals | undefined {
    return this.#writes;
  }

  /** From the last sample. Undefined if that sample failed. */
  get watchers(): number | undefined {
    return this.#watchers;
  }

  /** From the last successful sample. */
  get keys(): number | undefined {
    return this.#keys;
  }

  /** Since etcd's start, from the last sample of all metrics. */
  get deniedReads(): number | undefined {
    return this.#deniedReads;
  }

  /** Undefined if the last sample failed, or etcd has not committed anything since its start. */
  get log(): LogProgress | undefined {
    return this.#logProgress;
  }

  /** Returns undefined until there are two samples, and after a failed sample. */
  async sample(nowMs: number): Promise<DiskLatency | undefined> {
    if (nowMs - this.#window.lastAt < shortestMs) return this.#latency;
    try {
      const needsAllMetrics = this.#metricsLog.isDue(nowMs);
      const askedAt = performance.now();
      const text = await this.#fetch(needsAllMetrics);
      this.onProbe('processor', performance.now() - askedAt);
      this.#probeDisk(text);
      if (needsAllMetrics) {
        this.#metricsLog.add(text, nowMs, this.#leases.update(text, nowMs));
        this.#deniedReads = counterOf(text, 'grpc_server_handled_total', deniedReadLabels) ?? 0;
      }
      const histograms = {
        fsyncP99Ms: parse(text, histogramNames.fsyncP99Ms),
        commitP99Ms: parse(text, histogramNames.commitP99Ms),
      };
      this.#latency = this.#window.add(histograms, nowMs);
      const compacted = gaugeOf(text, compactRevisionName);
      this.#revisions = compacted === undefined ? {} : { compactRevision: Math.max(0, compacted) };
      this.#writes = {
        changes: changeNames.reduce((sum, name) => sum + (gaugeOf(text, name) ?? 0), 0),
        putBytes: gaugeOf(text, putBytesName) ?? 0,
      };
      this.#watchers = gaugeOf(text, watchersName);
      this.#keys = gaugeOf(text, keysName);
      const [raftIndex, walBytes] = [gaugeOf(text, committedName), gaugeOf(text, walBytesName)];
      this.#logProgress = raftIndex && walBytes !== undefined ? { raftIndex, walBytes } : undefined;
    } catch {
      this.onProbe('processor', unfinishedMs);
      this.#logProgress = undefined;
      this.#watchers = undefined;
      this.#window.clear();
      this.#latency = undefined;
      this.#revisions = {};
    }
    return this.#latency;
  }

  /**
   * Reports the mean duration of the syncs since the last sample. etcd counts a sync only when it has returned (`sync`
   * in server/storage/wal/wal.go), so a sync that hangs does not show here. It shows as a late read instead.
   */
  #probeDisk(text: string): void {
    const before = this.#syncs;
    const [seconds = 0, count = 0] = ['sum', 'count'].map((part) =>
      gaugeOf(text, `${histogramNames.fsyncP99Ms}_${part}`),
    );
    this.#syncs = { seconds, count };
    if (before && count > before.count && seconds >= before.seconds)
      this.onProbe('disk', (1_000 * (seconds - before.seconds)) / (count - before.count));
  }

  async #fetch(needsAllMetrics: boolean): Promise<string> {
    return await new Promise<string>((resolve, reject) => {
      const request = https.get(this.#url, { agent: this.#agent(), timeout: timeoutMs }, (response) => {
        const chunks: Buffer[] = [];
        let complete = false;
        response.on('data', (chunk: Buffer) => {
          // etcd sorts its metrics by name, and the first fifth of the 250 kB is usually enough. The rest is read and
          // discarded, so that the connection can be used again.
          if (complete) return;
          chunks.push(chunk);
          complete = !needsAllMetrics && Buffer.concat(chunks.slice(-2)).includes(endMark);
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
  for (const name of Object.keys(histogramNames) as Name[]) {
    const p99 = percentile(before[name], now[name], 0.99);
    if (p99 !== undefined) latency[name] = Math.round(p99 * 10_000) / 10;
  }
  return latency;
}

const countOf = (histogram: Histogram): number => histogram.at(-1)?.count ?? 0;

/** The counts never decrease while etcd runs. */
const hasRestarted = (before: Histograms, now: Histograms): boolean =>
  (Object.keys(histogramNames) as Name[]).some(
    (name) => countOf(now[name]) < countOf(before[name]) || now[name].length !== before[name].length,
  );
