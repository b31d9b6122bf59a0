import { Worker } from 'node:worker_threads';
import { issueCredentials, type KeyPair } from '../cloud/clients.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { isThorough } from '../cloud/runtime.ts';
import { askAws } from '../cloud/truth.ts';
import { until } from '../cloud/until.ts';
import type { HistoryEntry } from '../history/history.ts';
import type { Figures, Lap } from './figures.ts';
import type { FromWorker, ToWorker } from './messages.ts';
import type { ReadBack } from './read-back.ts';
import type { LoadSettings } from './worker.ts';

export type { Figures, Lap } from './figures.ts';

export interface LoadOptions {
  /** Writes of new keys. @default 200 */
  readonly perSecond?: number;
  /** Keys that are put, read and compared-and-swapped by three clients each. @default 2 */
  readonly hotKeys?: number;
  /** Mean pause between two operations of each of those clients. @default 60, short enough that they overlap */
  readonly hotPauseMs?: number;
  /** Of all its keys. Each load on one tenant needs its own. @default load/ */
  readonly prefix?: string;
}

/**
 * The default load takes more than one core, with the work of etcd and the nannies. A run with CI's cases has a third of
 * it.
 */
export const usualLoad: LoadOptions = isThorough ? {} : { perSecond: 50, hotKeys: 1 };

/** The clients' records. */
export interface LoadRecord {
  readonly acknowledged: number;
  /** Writes that needed their retry, whether it succeeded or not. */
  readonly retried: number;
  /** Error messages of the writes that failed twice. */
  readonly failed: readonly string[];
  readonly longestGapMs: number;
  /** Longest time for which this client's thread could not run. Its deadlines may have passed meanwhile. */
  readonly stoodStillMs: number;
  /** Number of each acknowledged key → when it was acknowledged, ms since the epoch. */
  readonly answeredAt: ReadonlyMap<number, number>;
  /** Number of each acknowledged key → revision that etcd answered its write with. */
  readonly revisions: ReadonlyMap<number, number>;
  /** Of the hot keys; check it with `checkHistory`. */
  readonly history: readonly HistoryEntry[];
}

export interface LoadReport extends LoadRecord, ReadBack {}

export interface Load {
  readonly tenantId: string;
  /** Since it began; at most 50 ms old. */
  figures(): Figures;
  /** Since the last lap or the start; begins a new lap. */
  lap(): Promise<Lap>;
  /** Waits until that many more writes are acknowledged. */
  goesOn(writes?: number, deadlineMs?: number): Promise<void>;
  /**
   * Waits until the client has recovered from the last fault: every write sent before this call has its answer, no
   * write has waited for longer than a second, and no endpoint in use is silent. Without this, a write whose first
   * attempt failed could meet the next fault with its only retry.
   */
  settles(): Promise<void>;
  /** While held, the clients' calls fail without being sent. Resolves when no call is in flight any more. */
  hold(on: boolean): Promise<void>;
  /** Ends the writes. This needs no answer from the cluster, and also works after `stop` has failed. */
  stopWriting(): Promise<LoadRecord>;
  /** Stops the writes and reads them back through all endpoints. A second call returns the same report. */
  stop(): Promise<LoadReport>;
}

const refreshMs = 1_000;
/** Members answer on their own port 2379 whatever name they were found by. */
const urlOf = (ip: string): string => `https://${ip}:2379`;

/** A cluster under load: a tenant, or one made by hand. */
export interface LoadTarget {
  /** For display. */
  readonly name: string;
  readonly credentials: KeyPair;
  /** Client URLs as a client finds them now. */
  found(): Promise<string[]>;
  /** Client URLs of all voters at the end. */
  voters(): Promise<readonly string[]>;
  close(): void;
}

/** Looks up the endpoints every second by the tenant's name in Cloud Map, as a client that uses the DNS name does. */
export async function startLoad(
  cloud: TestCloud,
  tenantId: string,
  options: LoadOptions = {},
): Promise<Load> {
  const aws = askAws(cloud);
  const target: LoadTarget = {
    name: tenantId,
    credentials: await issueCredentials(cloud, tenantId),
    found: async () => Object.values((await aws.instances(tenantId)) ?? {}).map(urlOf),
    // Each voter has to have all writes, whether its address is in Cloud Map or not.
    voters: async () => (await cloud.tenant(tenantId)).endpoints,
    close: () => aws.close(),
  };
  return startLoadOn(target, options);
}

/** A client with all endpoints. Writes `perSecond` new keys, whether earlier writes have been answered or not. */
export async function startLoadOn(target: LoadTarget, options: LoadOptions = {}): Promise<Load> {
  const { perSecond = 200, hotKeys = 2, hotPauseMs = 60, prefix = 'load/' } = options;
  const { credentials, found } = target;
  const endpoints = await found();
  const settings: LoadSettings = { credentials, endpoints, prefix, perSecond, hotKeys, hotPauseMs };
  const worker = new Worker(new URL('./worker.ts', import.meta.url), { workerData: settings });
  const ask = (message: ToWorker) => worker.postMessage(message);

  let writes = { waiting: 0, oldest: 0, next: 0, silent: 0 };
  let figures: Figures = { acknowledged: 0, retried: 0, failed: 0, longestGapMs: 0, slowestMs: 0 };
  let broken: Error | undefined;
  const waiting = new Set<(message: FromWorker) => void>();
  const heard = (message: FromWorker) => {
    if (message.told === 'figures') {
      figures = message;
      writes = message;
    }
    if (message.told === 'broken') broken = new Error(message.why);
    for (const tell of waiting) tell(message);
  };
  worker.on('message', heard);
  worker.on('error', (error) => heard({ told: 'broken', why: String(error) }));
  const answerTo = <T extends FromWorker['told']>(
    message: ToWorker,
    told: T,
  ): Promise<Extract<FromWorker, { told: T }>> =>
    new Promise((resolve, reject) => {
      if (broken !== undefined) return reject(broken);
      const tell = (answer: FromWorker) => {
        if (answer.told !== told && answer.told !== 'broken') return;
        waiting.delete(tell);
        if (answer.told === 'broken') reject(new Error(answer.why));
        else resolve(answer as Extract<FromWorker, { told: T }>);
      };
      waiting.add(tell);
      ask(message);
    });

  let known = endpoints.join();
  const refresh = setInterval(async () => {
    const now = await found().catch(() => []);
    // A DNS name has no address for a moment while it moves from one member to another.
    if (now.length === 0 || now.join() === known) return;
    known = now.join();
    ask({ ask: 'use', endpoints: now });
  }, refreshMs);

  let record: Promise<LoadRecord> | undefined;
  function stopWriting(): Promise<LoadRecord> {
    record ??= answerTo({ ask: 'stop' }, 'stopped').then(({ told: _told, failures, ...rest }) => ({
      ...rest,
      failed: failures,
    }));
    return record;
  }

  async function end(): Promise<LoadReport> {
    try {
      const recorded = await stopWriting();
      clearInterval(refresh);
      const voters = await target.voters();
      const { lost, invented } = await answerTo({ ask: 'read-back', endpoints: voters }, 'read-back');
      return { ...recorded, lost, invented };
    } finally {
      clearInterval(refresh);
      ask({ ask: 'end' });
      target.close();
      await worker.terminate();
    }
  }
  let report: Promise<LoadReport> | undefined;
  return {
    tenantId: target.name,
    figures: () => figures,
    async lap() {
      const { told: _told, ...lap } = await answerTo({ ask: 'lap' }, 'lap');
      return lap;
    },
    async goesOn(writes = 100, deadlineMs) {
      const { acknowledged } = figures;
      const there = () => {
        if (broken !== undefined) throw broken;
        return figures.acknowledged >= acknowledged + writes;
      };
      await until(`${writes} more writes of ${target.name}`, there, {
        ...(deadlineMs !== undefined && { deadlineMs }),
        everyMs: 50,
      });
    },
    async settles() {
      // The worker's last message may be older than the last fault.
      const before = writes;
      await until('news of the writes', () => writes !== before, { everyMs: 10 });
      const { next } = writes;
      const settled = () => writes.waiting === 0 && writes.oldest >= next && writes.silent === 0;
      await until(`no write of ${target.name} to wait`, settled, { everyMs: 50 });
    },
    async hold(on) {
      await answerTo({ ask: 'hold', on }, 'held');
    },
    stopWriting,
    stop() {
      report ??= end();
      return report;
    },
  };
}
