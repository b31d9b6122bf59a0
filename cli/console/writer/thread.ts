/** The load generator runs in its own thread. Otherwise a busy local cloud in the same process would look like a gap. */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { messageOf } from '../../../contracts/lib/errors.ts';
import { GrpcConnection } from '../../../node-image/src/etcd/grpc.ts';
import { calls } from '../../../node-image/src/etcd/messages.ts';
import { gapMs, prefix, sliceMs } from './constants.ts';
import type { FromWriter, ToWriter, WriterSettings } from './messages.ts';

const { endpoints, perSecond, ...tls } = workerData as WriterSettings;
const port = parentPort as MessagePort;

/** After this time, a write is retried on the next member. */
const attemptMs = 1_000;
const avoidMs = 500;
const retryMs = 150;
const giveUpMs = 15_000;
const keys = 1_000;

interface Target {
  readonly connection: GrpcConnection;
  avoidUntil: number;
}

let targets: Target[] = [];
let turn = 0;
let next = 0;
let inFlight = 0;
let isStopping = false;
let acknowledged = 0;
let lost = 0;
let lastAt = Date.now();
let problem: string | null = null;
let gaps: { from: number; ms: number }[] = [];
let failed = 0;
/** Latencies of the acknowledged writes in this slice, in ms. */
let latencies: number[] = [];

function use(urls: readonly string[]): void {
  const kept = targets.filter(({ connection }) => urls.includes(connection.url));
  for (const target of targets) if (!kept.includes(target)) target.connection.close();
  const known = new Set(kept.map(({ connection }) => connection.url));
  const fresh = urls.filter((url) => !known.has(url));
  targets = [...kept, ...fresh.map((url) => ({ connection: new GrpcConnection(url, tls), avoidUntil: 0 }))];
}

/** Picks members round-robin, avoiding members that have just failed. */
function pick(): Target | undefined {
  turn += 1;
  const now = Date.now();
  const good = targets.filter(({ avoidUntil }) => avoidUntil <= now);
  const candidates = good.length > 0 ? good : targets;
  return candidates[turn % candidates.length];
}

async function write(number: number): Promise<void> {
  const begin = Date.now();
  const request = calls.put.request.encode({
    key: Buffer.from(`${prefix}${number % keys}`),
    value: Buffer.from(new Date(begin).toISOString()),
  });
  inFlight += 1;
  while (Date.now() - begin < giveUpMs && !isStopping) {
    const target = pick();
    try {
      if (target === undefined) throw new Error('the tenant has no member that accepts writes');
      await target.connection.unary(calls.put.path, Buffer.from(request), attemptMs);
      inFlight -= 1;
      return recordSuccess(begin);
    } catch (error) {
      failed += 1;
      problem = messageOf(error);
      if (target) target.avoidUntil = Date.now() + avoidMs;
      await new Promise((resolve) => setTimeout(resolve, retryMs));
    }
  }
  inFlight -= 1;
  lost += 1;
}

function recordSuccess(begin: number): void {
  const now = Date.now();
  if (now - lastAt >= gapMs) gaps.push({ from: lastAt, ms: now - lastAt });
  lastAt = now;
  acknowledged += 1;
  latencies.push(now - begin);
}

use(endpoints);
const startedAt = performance.now();
/** Further writes are skipped. A backlog of thousands would make every write time out when the cluster recovers. */
const maxInFlight = 64;
const writeTimer = setInterval(() => {
  const due = Math.floor(((performance.now() - startedAt) * perSecond) / 1_000);
  for (; next < due; next += 1) if (inFlight < maxInFlight) void write(next);
}, 5);
const reportTimer = setInterval(() => {
  latencies.sort((a, b) => a - b);
  const medianMs = latencies[Math.floor(latencies.length / 2)] ?? 0;
  const slice = {
    at: Date.now(),
    writes: latencies.length,
    medianMs,
    slowestMs: latencies.at(-1) ?? 0,
    failed,
  };
  port.postMessage({ slice, acknowledged, lost, gaps, lastAt, problem } satisfies FromWriter);
  latencies = [];
  failed = 0;
  gaps = [];
  problem = null;
}, sliceMs);

/** Stops writing and deletes all keys. The deletion is repeated, because in-flight or abandoned writes may arrive later. */
async function stop(): Promise<void> {
  clearInterval(writeTimer);
  clearInterval(reportTimer);
  isStopping = true;
  const all = calls.deleteRange.request.encode({ key: Buffer.from(prefix), rangeEnd: endOf(prefix) });
  const end = Date.now() + giveUpMs;
  let isClean = false;
  while (!isClean && Date.now() < end) {
    try {
      const answer = await pick()?.connection.unary(calls.deleteRange.path, Buffer.from(all), attemptMs);
      isClean =
        inFlight === 0 && answer !== undefined && calls.deleteRange.response.decode(answer).deleted === '0';
    } catch {
      // Another member may accept the deletion.
    }
    if (!isClean) await new Promise((resolve) => setTimeout(resolve, retryMs));
  }
  use([]);
  port.close();
}

/** The first key after all keys with this prefix. */
function endOf(text: string): Buffer {
  const end = Buffer.from(text);
  end[end.length - 1]! += 1;
  return end;
}

port.on('message', (message: ToWriter) => {
  if ('use' in message) use(message.use);
  else void stop();
});
