// The forms in which a client can ask for objects
// (https://kubernetes.io/docs/reference/using-api/api-concepts/#alternate-representations-of-resources).

import { at, type JsonObject } from '../data/kubernetes/json.ts';
import type { ApiResource } from './catalog.ts';
import { clusterColumns } from './columns/cluster.ts';
import { customColumns } from './columns/custom.ts';
import { networkColumns } from './columns/network.ts';
import { storageColumns } from './columns/storage.ts';
import { workloadColumns } from './columns/workloads.ts';
import type { Item } from './item.ts';
import { Refusal } from './refusal.ts';

export interface Form {
  /** One item of a list. */
  itemOf(item: Item): unknown;
  listOf(items: readonly unknown[], metadata: object): object;
  /** A response or a watch event with one object. */
  single(item: Item): unknown;
  /** The object of a watch event that has only metadata. */
  bookmark(metadata: object): object;
}

export interface FormRequest {
  readonly resource: ApiResource;
  readonly accept: string;
  readonly includeObject: string | null;
  readonly nowMs: number;
  /** @throws Refusal if the client must not see the whole object */
  readonly wholeOf: (item: Item) => JsonObject;
}

const metaVersion = 'meta.k8s.io/v1';
const builtInColumns = { ...workloadColumns, ...networkColumns, ...storageColumns, ...clusterColumns };

/** The first form of the Accept header that the server has. @throws Refusal */
export function formOf(request: FormRequest): Form {
  for (const range of request.accept.split(',')) {
    const [type = '', ...parameters] = range.split(';').map((part) => part.trim());
    if (!['application/json', 'application/*', '*/*'].includes(type)) continue;
    const as = parameters.find((each) => each.startsWith('as='))?.slice(3);
    if (as === undefined) return objectForm(request.resource, request.wholeOf);
    if (!parameters.includes('v=v1')) continue;
    if (as === 'Table') return tableForm(request);
    const partial = { apiVersion: metaVersion, kind: 'PartialObjectMetadata' };
    if (as.startsWith(partial.kind))
      return objectForm(partial, (item) => ({ ...partial, metadata: request.wholeOf(item).metadata }));
  }
  throw new Refusal('NotAcceptable', 'This server sends only application/json.');
}

const objectForm = (
  { apiVersion, kind }: Pick<ApiResource, 'apiVersion' | 'kind'>,
  objectOf: (item: Item) => JsonObject,
): Form => ({
  itemOf: objectOf,
  listOf: (items, metadata) => ({ apiVersion, kind: `${kind}List`, metadata, items }),
  single: objectOf,
  bookmark: (metadata) => ({ apiVersion, kind, metadata }),
});

function tableForm({ resource, includeObject, nowMs, wholeOf }: FormRequest): Form {
  const columns = builtInColumns[resource.storageName] ?? customColumns(resource.definition);
  const columnDefinitions = columns.map(({ name, type = 'string', priority = 0 }) => ({
    name,
    type,
    // kubectl puts the kind before this column if it lists several kinds.
    format: name === 'Name' ? 'name' : '',
    priority,
  }));
  const rowObject = { Object: wholeOf, Metadata: briefOf, None: () => null }[includeObject ?? 'Metadata'];
  if (rowObject === undefined)
    throw new Refusal('BadRequest', 'includeObject must be Object, Metadata or None.');
  const itemOf = (item: Item) => ({
    cells: item.read((object) => columns.map(({ cell }) => cell(object, nowMs))),
    object: rowObject(item),
  });
  const listOf: Form['listOf'] = (rows, metadata) => ({
    apiVersion: metaVersion,
    kind: 'Table',
    metadata,
    columnDefinitions,
    rows,
  });
  return {
    itemOf,
    listOf,
    single: (item) => listOf([itemOf(item)], { resourceVersion: `${item.entry.revision}` }),
    bookmark: (metadata) => listOf([], metadata),
  };
}

/** Annotations are left out, because those of a Secret may repeat its data. */
const briefFields = ['name', 'namespace', 'uid', 'creationTimestamp', 'deletionTimestamp', 'labels'];

function briefOf(item: Item): object {
  const metadata: Record<string, unknown> = { resourceVersion: `${item.entry.revision}` };
  item.read((object) => {
    for (const name of briefFields) metadata[name] = at(object.metadata, name);
  });
  return { apiVersion: metaVersion, kind: 'PartialObjectMetadata', metadata };
}
