import { setTimeout as sleep } from 'node:timers/promises';
import type { Line } from './lines.ts';
import type { KubeApi, KubeObject } from './rest.ts';

const perSecond = 15;
const retryMs = 2_000;
const resources = ['configmaps', 'events'] as const;
const pathOf = (resource: string) => `/api/v1/namespaces/default/${resource}`;

interface List {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly KubeObject[];
}

/** Writes, watches, renews a lock and probes readiness through an API server, and records each result in `lines`. */
export function useKubeApi(api: KubeApi, lines: Line[]) {
  const stopping = new AbortController();
  const { signal } = stopping;
  const run = Date.now().toString(36);

  /** Runs `work` and records a line about it, whether it succeeds or fails. */
  async function told<T>(did: Line['did'], name: string | undefined, work: () => Promise<T>) {
    const at = Date.now();
    const line = (error?: string, names?: string[]): void => {
      if (signal.aborted) return;
      const more = { ...(name !== undefined && { name }), ...(names && { names }) };
      lines.push({ at, ms: Date.now() - at, did, ...more, ...(error !== undefined && { error }) });
    };
    try {
      const result = await work();
      line(undefined, Array.isArray(result) ? result : undefined);
      return result;
    } catch (error) {
      line((error as Error).message);
      return undefined;
    }
  }

  const create = (number: number) => {
    const resource = number % 5 === 0 ? 'events' : 'configmaps';
    const metadata = { name: `${run}-${number}`, namespace: 'default' };
    const involvedObject = { kind: 'ConfigMap', namespace: 'default', name: 'leader' };
    const body =
      resource === 'events'
        ? { metadata, involvedObject, reason: 'Tested' }
        : { metadata, data: { of: 'a test' } };
    return told('write', `${resource}/${metadata.name}`, () => api.call('POST', pathOf(resource), body));
  };

  const ready = async () => {
    const { status, text } = await api.ask('GET', '/readyz?verbose');
    if (status !== 200) throw new Error(text.match(/^\[-\].*$/gm)?.join(' ') ?? `${status}`);
  };

  const renew = () => {
    const body = { data: { renewed: new Date().toISOString() } };
    return api.call('PATCH', `${pathOf('configmaps')}/leader`, body, 'application/merge-patch+json');
  };

  const namesOf = (resource: string, { items }: List) =>
    items.map(({ metadata }) => `${resource}/${metadata.name}`);

  /** Lists and watches for ever, as informers do. */
  async function watch(resource: string): Promise<void> {
    let from: string | undefined;
    while (!signal.aborted) {
      if (from === undefined) {
        await told('relist', resource, async () => {
          const list = await api.call<List>('GET', pathOf(resource));
          from = list.metadata.resourceVersion;
          return namesOf(resource, list);
        });
      }
      if (from === undefined) {
        await sleep(1_000);
        continue;
      }
      await told('watch-end', resource, () =>
        api.watch(
          `${pathOf(resource)}?watch=1&resourceVersion=${from}`,
          ({ type, object: { metadata } }) => {
            from = metadata.resourceVersion;
            if (type === 'ADDED')
              lines.push({ at: Date.now(), ms: 0, did: 'see', name: `${resource}/${metadata.name}` });
          },
          signal,
        ),
      );
      // 410 Gone: etcd has compacted the revision to resume at, so list again.
      if (
        lines.findLast(({ did, name }) => did === 'watch-end' && name === resource)?.error?.startsWith('410')
      )
        from = undefined;
      await sleep(100);
    }
  }

  let number = 0;
  const timers = [
    setInterval(() => void create(++number), 1_000 / perSecond),
    setInterval(() => void told('probe', undefined, ready), 1_000),
    setInterval(() => void told('renew', undefined, renew), retryMs),
  ];
  const watching = Promise.all(resources.map(watch));
  return {
    async list(): Promise<string[]> {
      const lists = resources.map(async (resource) =>
        namesOf(resource, await api.call<List>('GET', pathOf(resource))),
      );
      return (await Promise.all(lists)).flat();
    },
    async stop(): Promise<void> {
      stopping.abort();
      for (const timer of timers) clearInterval(timer);
      await watching;
    },
  };
}
