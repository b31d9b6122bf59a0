import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../cloud/until.ts';
import { seeded } from '../history/random-writes.ts';
import type { KubeApi } from './rest.ts';

const pod = (name: string) => ({
  selector: { matchLabels: { app: name } },
  template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'app', image: 'app' }] } },
});
const storage = { accessModes: ['ReadWriteOnce'] };

/** Each kind that a graph can have, or that controllers add to it: its API version, its resource and its keys. */
const kinds = {
  ConfigMap: ['v1', 'configmaps'],
  Secret: ['v1', 'secrets'],
  Service: ['v1', 'services', 'services/specs'],
  PersistentVolumeClaim: ['v1', 'persistentvolumeclaims'],
  Widget: ['example.com/v1', 'widgets', 'example.com/widgets'],
  Deployment: ['apps/v1', 'deployments'],
  StatefulSet: ['apps/v1', 'statefulsets'],
  ReplicaSet: ['apps/v1', 'replicasets'],
  ControllerRevision: ['apps/v1', 'controllerrevisions'],
  Pod: ['v1', 'pods'],
  ServiceAccount: ['v1', 'serviceaccounts'],
  Endpoints: ['v1', 'endpoints', 'services/endpoints'],
  EndpointSlice: ['discovery.k8s.io/v1', 'endpointslices'],
} as const;
type Kind = keyof typeof kinds;

const contents = {
  ConfigMap: () => ({}),
  Secret: () => ({ stringData: { password: 'secret' } }),
  Widget: () => ({ spec: {} }),
  Service: (name: string) => ({ spec: { selector: { app: name }, ports: [{ port: 80 }] } }),
  Deployment: (name: string) => ({ spec: { replicas: 1, ...pod(name) } }),
  StatefulSet: (name: string) => ({ spec: { replicas: 0, ...pod(name) } }),
  PersistentVolumeClaim: (name: string, namespace: string) => ({
    spec: {
      ...storage,
      storageClassName: `${namespace}-${name}`,
      resources: { requests: { storage: '1Gi' } },
    },
  }),
} satisfies Partial<Record<Kind, (name: string, namespace: string) => object>>;

export interface Node {
  readonly kind: keyof typeof contents;
  readonly name: string;
  readonly owners: readonly Node[];
  readonly hasFinalizer: boolean;
}

// biome-ignore lint/suspicious/noExplicitAny: objects are asserted field by field
export type Listed = any;
export const finalizer = 'example.com/hold';

/** A random graph of owners and dependents in a namespace of its own, with a real folder behind each volume. */
export class RandomGraph {
  readonly namespace: string;
  /** Owners come before their dependents. */
  readonly nodes: Node[] = [];
  readonly random: () => number;
  readonly #api: KubeApi;
  readonly #folder: string;
  #volumes = 0;

  /** @param folder below /tmp, where alone Kubernetes deletes a hostPath volume */
  constructor(api: KubeApi, seed: number, folder: string) {
    this.#api = api;
    this.#folder = folder;
    this.namespace = `s${seed}`;
    this.random = seeded(seed);
    this.addNodes(14 + Math.floor(this.random() * 14));
  }

  chance = (probability: number): boolean => this.random() < probability;
  pick = <T>(items: readonly T[]): T => items[Math.floor(this.random() * items.length)]!;

  addNodes(count: number): Node[] {
    const choices = [...Object.keys(contents), 'PersistentVolumeClaim', 'Widget'] as Node['kind'][];
    for (let n = 0; n < count; n += 1) {
      // Recent nodes are preferred, which makes long chains.
      const candidates = this.chance(0.6) ? this.nodes.slice(-3) : this.nodes;
      const wanted = this.nodes.length === 0 ? 0 : this.pick([0, 1, 1, 1, 1, 2]);
      const owners = [...new Set(Array.from({ length: wanted }, () => this.pick(candidates)))];
      this.nodes.push({
        kind: this.pick(choices),
        name: `n${this.nodes.length}`,
        owners,
        hasFinalizer: this.chance(0.15),
      });
    }
    return this.nodes.slice(-count);
  }

  pathOf({ kind, name }: { kind: Kind; name?: string }): string {
    const [apiVersion, resource] = kinds[kind];
    return `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${this.namespace}/${resource}${name ? `/${name}` : ''}`;
  }

  keyOf({ kind, name }: { kind: Kind; name: string }): string {
    return `/registry/${kinds[kind].at(-1)}/${this.namespace}/${name}`;
  }

  patch = (path: string, body: object) => this.#api.ask('PATCH', path, body, 'application/merge-patch+json');

  /** Creates the nodes in a random order, and then gives them their owners. So an owner may be the younger one. */
  async deploy(nodes: readonly Node[]): Promise<void> {
    await this.#api.ask('POST', '/api/v1/namespaces', { metadata: { name: this.namespace } });
    const shuffled = nodes.map((node) => [this.random(), node] as const).sort(([a], [b]) => a - b);
    for (const [, { kind, name, hasFinalizer }] of shuffled) {
      if (kind === 'PersistentVolumeClaim') await this.addVolume(name);
      const metadata = { name, finalizers: hasFinalizer ? [finalizer] : [] };
      await this.#api.call('POST', this.pathOf({ kind }), {
        apiVersion: kinds[kind][0],
        kind,
        metadata,
        ...contents[kind](name, this.namespace),
      });
    }
    const objects = await this.list();
    for (const node of nodes) {
      const ownerReferences = node.owners.flatMap(({ kind, name }) => {
        const { uid, deletionTimestamp } = objects.get(this.keyOf({ kind, name }))?.metadata ?? {};
        return uid && !deletionTimestamp
          ? { apiVersion: kinds[kind][0], kind, name, uid, blockOwnerDeletion: true }
          : [];
      });
      if (ownerReferences.length > 0) await this.patch(this.pathOf(node), { metadata: { ownerReferences } });
    }
  }

  /** A volume that only the claim of this name can bind. */
  async addVolume(claim: string): Promise<void> {
    const name = `${this.namespace}-v${this.#volumes++}`;
    const path = join(this.#folder, name);
    mkdirSync(path);
    writeFileSync(join(path, 'data'), 'rows');
    const spec = {
      ...storage,
      capacity: { storage: '1Gi' },
      hostPath: { path },
      storageClassName: `${this.namespace}-${claim}`,
    };
    const persistentVolumeReclaimPolicy = this.pick(['Delete', 'Delete', 'Retain']);
    await this.#api.call('POST', '/api/v1/persistentvolumes', {
      metadata: { name },
      spec: { ...spec, persistentVolumeReclaimPolicy },
    });
  }

  hasData = (volume: Listed): boolean => existsSync(join(volume.spec.hostPath.path, 'data'));

  /** The namespace, its objects and its volumes as the API server lists them, by their keys in etcd. */
  async list(): Promise<Map<string, Listed>> {
    const itemsOf = async (path: string) => (await this.#api.call<Listed>('GET', path)).items as Listed[];
    const ofKind = async (kind: Kind) =>
      (await itemsOf(this.pathOf({ kind }))).map(
        (item) => [this.keyOf({ kind, name: item.metadata.name }), item] as const,
      );
    const ofCluster = async (resource: string) =>
      (await itemsOf(`/api/v1/${resource}`))
        .filter(({ metadata }) => `${metadata.name}-`.startsWith(`${this.namespace}-`))
        .map((item) => [`/registry/${resource}/${item.metadata.name}`, item] as const);
    const lists = [
      ...(Object.keys(kinds) as Kind[]).map(ofKind),
      ofCluster('persistentvolumes'),
      ofCluster('namespaces'),
    ];
    return new Map((await Promise.all(lists)).flat());
  }

  /** Waits until the controllers have nothing left to do. */
  async settled(): Promise<Map<string, Listed>> {
    let last = '';
    const isBusy = ([key, { metadata, spec, status }]: [string, Listed]) =>
      (key.includes('/namespaces/') && metadata.deletionTimestamp && !status.conditions) ||
      (key.includes('/persistentvolumeclaims/') &&
        status.phase === 'Pending' &&
        !metadata.deletionTimestamp) ||
      (spec?.persistentVolumeReclaimPolicy === 'Delete' && !['Bound', 'Available'].includes(status.phase));
    return await until(
      `the controllers to settle in ${this.namespace}`,
      async () => {
        const objects = await this.list();
        const [before, now] = [
          last,
          JSON.stringify([...objects].map(([key, { metadata }]) => [key, metadata.resourceVersion])),
        ];
        last = now;
        const busy = [...objects].find(isBusy);
        if (busy) throw new Error(JSON.stringify(busy));
        return before === now && objects;
      },
      { everyMs: 4_000, deadlineMs: 180_000 },
    );
  }
}
