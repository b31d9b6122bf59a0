import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../contracts/lib/errors.ts';
import type { KubeApi } from '../../test/e2e/support/kubernetes/rest.ts';

export const objects = { nodes: 50, pods: 300, configMaps: 400 } as const;
const configMapBytes = 100 * 1024;
const podsPerList = 20;
/** Above this number, a request counts as failed without being sent, so that an overloaded run still ends. */
const maxInFlight = 200;

const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
const pods = '/api/v1/namespaces/default/pods';
const mergePatch = 'application/merge-patch+json';
/** A Lease's times have microseconds (`MicroTime` in k8s.io/apimachinery). */
const microTime = (): string => new Date().toISOString().replace('Z', '000Z');
const text = (bytes: number): string => randomBytes(bytes / 2).toString('hex');

/** Creates the objects that the load changes, and ConfigMaps that give the database a realistic size. */
export async function createObjects(api: KubeApi): Promise<void> {
  const createAll = async (path: string, count: number, body: (index: number) => unknown) => {
    let next = 0;
    const worker = async () => {
      while (next < count) await api.call('POST', path, body(next++));
    };
    await Promise.all(Array.from({ length: 4 }, worker));
  };
  // Pods need it, and no controller manager runs to create it.
  await api.call('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
  await createAll(leases, objects.nodes, (index) => ({
    metadata: { name: `node-${index}` },
    spec: { holderIdentity: `node-${index}`, leaseDurationSeconds: 40, renewTime: microTime() },
  }));
  await createAll(pods, objects.pods, (index) => ({
    metadata: { name: `pod-${index}`, annotations: { padding: text(2048) } },
    spec: { nodeName: `node-${index % objects.nodes}`, containers: [{ name: 'app', image: 'app:1' }] },
  }));
  await createAll('/api/v1/namespaces/default/configmaps', objects.configMaps, (index) => ({
    metadata: { name: `data-${index}` },
    data: { content: text(configMapBytes) },
  }));
}

export interface LoadResult {
  readonly writesPerSecond: number;
  /** Latencies of the acknowledged writes, sorted. */
  readonly writeMs: readonly number[];
  /** One message for each failed request or watch. */
  readonly failures: readonly string[];
}

/**
 * Sends writes at a fixed rate, whether or not earlier ones have been answered. Half are lease renewals and half are pod
 * status updates. Every second write is accompanied by a read, and the pods are listed once a second. Without a
 * resourceVersion, kube-apiserver passes these reads on to etcd or first confirms its cache there. Two watches receive
 * all changes.
 *
 * @returns a function that stops the load and waits for the outstanding requests
 */
export function startLoad(api: KubeApi, writesPerSecond: number): () => Promise<LoadResult> {
  const stopping = new AbortController();
  const startedAt = performance.now();
  const writeMs: number[] = [];
  const failures: string[] = [];
  const inFlight = new Set<Promise<unknown>>();
  const send = (request: () => Promise<unknown>): void => {
    if (inFlight.size >= maxInFlight) return void failures.push('too many unanswered requests');
    const sent: Promise<unknown> = request()
      .catch((error: unknown) => failures.push(messageOf(error)))
      .finally(() => inFlight.delete(sent));
    inFlight.add(sent);
  };
  const repeat = async (perSecond: number, action: (index: number) => void) => {
    for (let index = 0; perSecond > 0 && !stopping.signal.aborted; index += 1) {
      action(index);
      await sleep(Math.max(0, startedAt + ((index + 1) * 1000) / perSecond - performance.now()));
    }
  };
  const write = async (index: number) => {
    const [turn, sentAt] = [Math.floor(index / 2), performance.now()];
    const [path, patch] =
      index % 2 === 0
        ? [`${leases}/node-${turn % objects.nodes}`, { spec: { renewTime: microTime() } }]
        : [`${pods}/pod-${turn % objects.pods}/status`, { status: { message: text(16) } }];
    await api.call('PATCH', path, patch, mergePatch);
    writeMs.push(performance.now() - sentAt);
  };
  const watch = async (path: string) => {
    try {
      const { metadata } = await api.call('GET', `${path}?limit=1`);
      const from = `${path}?watch=true&resourceVersion=${metadata.resourceVersion}`;
      if (!stopping.signal.aborted) await api.watch(from, () => undefined, stopping.signal);
    } catch (error) {
      if (!stopping.signal.aborted) failures.push(`watch: ${messageOf(error)}`);
    }
  };
  const running = [
    repeat(writesPerSecond, (index) => send(() => write(index))),
    repeat(writesPerSecond / 2, (index) =>
      send(() => api.call('GET', `${pods}/pod-${index % objects.pods}`)),
    ),
    repeat(Math.min(1, writesPerSecond), () => send(() => api.call('GET', `${pods}?limit=${podsPerList}`))),
    watch(leases),
    watch(pods),
  ];
  return async () => {
    stopping.abort();
    await Promise.all(inFlight);
    const seconds = (performance.now() - startedAt) / 1000;
    await Promise.all(running);
    return { writesPerSecond: writeMs.length / seconds, writeMs: writeMs.sort((a, b) => a - b), failures };
  };
}
