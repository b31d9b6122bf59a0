import { decode } from '../data/kubernetes/decode.ts';
import { at, edited, fieldsAt, type JsonObject } from '../data/kubernetes/json.ts';
import { viewOf } from '../data/kubernetes/view.ts';
import { envelopeOf } from '../data/kubernetes/wire.ts';
import type { ApiResource } from './catalog.ts';
import { Refusal } from './refusal.ts';
import type { Entry, StoredObjects } from './stored-objects.ts';

/** What an API server fills in when it reads an object (`SetDefaults_…` in Kubernetes' pkg/apis). */
const readDefaults: Readonly<Record<string, (object: JsonObject) => JsonObject>> = {
  jobs: (job) =>
    edited(job, ['metadata'], (metadata) => ({
      labels: at(job, 'spec.template.metadata.labels'),
      ...(metadata as JsonObject),
    })),
  persistentvolumeclaims: (claim) => ({
    ...claim,
    status: { phase: 'Pending', ...fieldsAt(claim, 'status') },
  }),
  // Protobuf stores no empty list. Go shows one as null if its field lacks `omitempty`.
  clusterroles: (role) => ({ rules: null, ...role }),
  roles: (role) => ({ rules: null, ...role }),
  endpointslices: (slice) => ({ endpoints: null, ports: null, ...slice }),
  horizontalpodautoscalers: (autoscaler) =>
    autoscaler.apiVersion === 'autoscaling/v1'
      ? autoscaler
      : { ...autoscaler, status: { currentMetrics: null, ...fieldsAt(autoscaler, 'status') } },
  statefulsets: (set) =>
    edited(set, ['spec', 'volumeClaimTemplates', '*'], (claim) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      ...(claim as JsonObject),
    })),
};

/** One stored object, in the version of a resource. It is decoded only as far as the request needs. */
export class Item {
  readonly entry: Entry;
  /** `whole` has left out a field that this release does not know. */
  hasUnknownFields = false;
  readonly #resource: ApiResource;
  readonly #store: StoredObjects;
  #whole: JsonObject | undefined;
  #view: JsonObject | undefined;

  constructor(store: StoredObjects, resource: ApiResource, entry: Entry) {
    this.entry = entry;
    this.#resource = resource;
    this.#store = store;
  }

  /** The object as the API server would send it. @throws Refusal */
  whole(): JsonObject {
    this.#whole ??= this.#decode();
    return this.#whole;
  }

  /** Lets `read` look at single fields, which is much faster than decoding all. @throws Refusal */
  read<T>(read: (object: JsonObject) => T): T {
    try {
      this.#view ??= this.#fastView() ?? this.whole();
      return read(this.#view);
    } catch (error) {
      // If the value is the cause, this names it.
      this.whole();
      throw error;
    }
  }

  #fastView(): JsonObject | undefined {
    if (this.#resource.storageName in readDefaults) return undefined;
    const envelope = envelopeOf(this.#store.valueOf(this.entry));
    return envelope?.apiVersion === this.#resource.apiVersion ? viewOf(envelope) : undefined;
  }

  #decode(): JsonObject {
    const { key, revision } = this.entry;
    const { apiVersion, accepts, storageName } = this.#resource;
    const decoded = decode(this.#store.valueOf(this.entry), true, () => {
      this.hasUnknownFields = true;
      return undefined;
    });
    const unreadable = (problem: string) =>
      new Refusal('StorageReadError', `The value of ${key} ${problem}, so it cannot be shown.`);
    if (decoded?.format !== 'kubernetes') throw unreadable(decoded?.problem ?? 'is not a Kubernetes object');
    const { object } = decoded;
    if (!accepts(String(object.apiVersion)))
      throw unreadable(
        `is stored as ${object.apiVersion}, which only the API server converts to ${apiVersion}`,
      );
    const metadata = { ...fieldsAt(object, 'metadata'), resourceVersion: `${revision}` };
    const served = { ...object, apiVersion, metadata };
    return readDefaults[storageName]?.(served) ?? served;
  }
}
