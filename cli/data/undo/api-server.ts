import { CliError } from '../../system/errors.ts';
import type { KubeAnswer, Kubectl } from '../../system/kubectl.ts';
import { decode } from '../kubernetes/decode.ts';
import table from '../kubernetes/generated/types.json' with { type: 'json' };
import { at, fieldsAt, type JsonObject, jsonOf, listAt, parseExactJson, textAt } from '../kubernetes/json.ts';
import type { ObjectKey } from '../kubernetes/keys.ts';
import { inWrittenVersion } from '../kubernetes/manifest.ts';
import { builtInResources, extension, groupOf } from '../kubernetes/resources.ts';
import type { Cluster, KeyValue } from './cluster.ts';
import { changedFields, managersOf, missingFields, reverted } from './content.ts';
import { printable, quoted, type Skip, type Stored, type Write } from './stored.ts';

// The paths, the parameters and the meaning of a resourceVersion: https://kubernetes.io/docs/reference/using-api/api-concepts/

const inUrl = (latin1: string) => encodeURIComponent(Buffer.from(latin1, 'latin1').toString());
const collectionOf = (apiVersion: string, { resource, namespace }: Omit<ObjectKey, 'name'>) =>
  `/${apiVersion === 'v1' ? 'api' : 'apis'}/${encodeURI(apiVersion)}${namespace && `/namespaces/${inUrl(namespace)}`}/${inUrl(resource.split('.')[0]!)}`;
const pathOf = (apiVersion: string, place: ObjectKey) =>
  `${collectionOf(apiVersion, place)}/${inUrl(place.name)}`;
const revisionOf = (object: unknown) => Number(at(object, 'metadata.resourceVersion'));
const managerAttempts = 10;
const builtIn = builtInResources(Object.keys(table.kinds));

/** The requests of an undo to the API server. Each method throws a CliError if the server does not answer. */
export class ApiServer {
  readonly #kubectl: Kubectl;
  #versions: string[] = [];
  /** By resource, the namespaces to list instead of the whole cluster. */
  readonly #namespaces = new Map<string, readonly string[]>();

  constructor(kubectl: Kubectl) {
    this.#kubectl = kubectl;
  }

  /** A copy of the tenant has the same objects, and a neighbor in the tenant the same revision, so both must match. */
  async checkStorage(tenantId: string, cluster: Pick<Cluster, 'list'>, root: string): Promise<void> {
    const [key, found] = [Buffer.from(`${root}namespaces/kube-system`, 'latin1'), [] as KeyValue[]];
    const read = () => cluster.list(key, (each) => each.key.equals(key) && found.push(each));
    const [first, list, last] = [
      await read(),
      await this.#get('/api/v1/namespaces?fieldSelector=metadata.name%3Dkube-system'),
      await read(),
    ];
    const [served] = listAt(list, 'items');
    const isServed = ({ value, modRevision }: KeyValue) =>
      Number(modRevision) === revisionOf(served) &&
      [undefined, at(served, 'metadata.uid')].includes(at(decode(value, true)?.object, 'metadata.uid'));
    if (found.some(isServed) && first <= revisionOf(list) && revisionOf(list) <= last)
      return await this.discover();
    throw new CliError(
      `The API server of this kubeconfig does not store its objects in "${tenantId}" below ${printable(root)}. Check --kubeconfig, --kube-context and --etcd-prefix. Nothing was changed.`,
      { code: 'conflict' },
    );
  }

  /** Finds out which API versions are served now. */
  async discover(): Promise<void> {
    const versions = listAt(await this.#get('/apis'), 'groups').flatMap((group) => listAt(group, 'versions'));
    this.#versions = ['v1', ...versions.flatMap((version) => textAt(version, 'groupVersion') ?? [])];
  }

  /** Makes an encrypted object readable, if the server can read it. @param revision of a state that is not the current one */
  async decrypt(stored: Stored, revision?: number): Promise<void> {
    const state = revision === undefined ? '' : `&resourceVersion=${revision}&resourceVersionMatch=Exact`;
    const query = `?fieldSelector=metadata.name%3D${inUrl(stored.place.name.replaceAll(/[\\,=]/g, '\\$&'))}${state}`;
    for (const apiVersion of stored.encryption ? this.#versionsOf(stored) : []) {
      const list = parseExactJson(
        (await this.#kubectl('get', collectionOf(apiVersion, stored.place) + query)).body ?? '{}',
      );
      const [item] = listAt(list, 'items');
      if (item && (revision === undefined || revisionOf(item) === stored.revision))
        return stored.setDecrypted({ apiVersion, kind: textAt(list, 'kind')?.replace(/List$/, ''), ...item });
    }
  }

  /** Reverts or deletes an object, unless it has changed since `current`. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  async write(
    wanted: Stored | undefined,
    current: Stored,
    { isDryRun = false } = {},
  ): Promise<{ skip?: Skip; revision?: number; values?: Write['values']; shortfall?: Skip }> {
    const earlier = wanted && inWrittenVersion(wanted.object());
    const { path, found } = await this.#find(
      current,
      earlier ? [String(earlier.apiVersion)] : this.#versionsOf(current),
    );
    const refused = (detail: string) => ({ skip: { reason: 'refused', detail } as const });
    if (found === undefined)
      return earlier
        ? refused(
            `It is not served as ${earlier.apiVersion}. Apply its manifest (nanny history --print manifest) in a version that is served.`,
          )
        : {};
    if (found.body === undefined) return refused(found.problem);
    const live = parseExactJson(found.body) as JsonObject;
    const conflict = isDryRun ? {} : { skip: { reason: 'changed-since-preview' } as const };
    if (!isDryRun && revisionOf(live) !== current.revision) return conflict;
    const deletion = {
      ...{
        apiVersion: 'v1',
        kind: 'DeleteOptions',
        propagationPolicy: 'Background',
        dryRun: isDryRun ? ['All'] : [],
      },
      preconditions: { resourceVersion: `${revisionOf(live)}` },
    };
    // With strict validation, a field that the server would drop is an error.
    const dryRun = isDryRun ? 'dryRun=All' : '';
    const { body, reason, problem } = earlier
      ? await this.#kubectl(
          'replace',
          `${path}?fieldManager=etcd-nanny&fieldValidation=Strict&${dryRun}`,
          jsonOf(reverted(earlier, live)),
        )
      : await this.#kubectl('delete', `${path}?${dryRun}`, jsonOf(deletion));
    if (body === undefined) return reason === 'Conflict' ? conflict : refused(problem);
    if (earlier === undefined) return {};
    const result = parseExactJson(body) as JsonObject;
    if (!isDryRun) return this.#restoreManagers(path, earlier, result);
    if (changedFields(result, live).length > 0)
      return { values: [Buffer.from(found.body), Buffer.from(body)] };
    const [overruled] = missingFields(earlier, result);
    return overruled
      ? refused(`Admission changes ${quoted(overruled)} back.`)
      : { skip: { reason: 'stored-again' } };
  }

  /**
   * An update makes its sender the manager of the fields that it changes, so the next server-side apply would conflict. One that
   * changes only the managers does not (https://kubernetes.io/docs/reference/using-api/server-side-apply/#clearing-managedfields).
   */
  async #restoreManagers(path: string, earlier: JsonObject, written: JsonObject) {
    let [live, problem] = [written, ''];
    for (let attempt = 0; attempt < managerAttempts; attempt++) {
      const managers = managersOf(earlier, live);
      const metadata = {
        ...fieldsAt(live, 'metadata'),
        managedFields: managers.length > 0 ? managers : [{}],
      };
      const answer = await this.#kubectl(
        'replace',
        `${path}?fieldManager=etcd-nanny`,
        jsonOf({ ...live, metadata }),
      );
      if (answer.body !== undefined) return { revision: revisionOf(parseExactJson(answer.body)) };
      problem = answer.problem;
      if (answer.reason !== 'Conflict') break;
      live = parseExactJson((await this.#kubectl('get', path)).body ?? '{}') as JsonObject;
      // Usually a controller has only updated the status.
      if (missingFields(written, live).length > 0) break;
    }
    const detail = `Its fields lack their earlier managers, so the next apply may need --force-conflicts: ${problem}`;
    return { revision: revisionOf(written), shortfall: { reason: 'differs', detail } as const };
  }

  serves(apiVersion: unknown): boolean {
    return this.#versions.includes(String(apiVersion));
  }

  /** Chooses where `list` looks for this kind. @throws CliError if the caller may not list it even in these namespaces */
  async requireListable(kind: Kind, namespaces: readonly string[]): Promise<void> {
    const [{ resource }, [apiVersion]] = [kind.place, this.#versionsOf(kind)];
    if (apiVersion === undefined) return;
    const list = (namespace: string) =>
      this.#kubectl('get', `${collectionOf(apiVersion, { resource, namespace })}?limit=1`);
    if ((await list('')).reason !== 'Forbidden') return;
    for (const namespace of namespaces) {
      const { reason, problem } = await list(namespace);
      if (reason === 'Forbidden')
        throw new CliError(
          `Nothing was changed, because the result could not be verified: ${problem}. Get that permission, or --exclude the kind.`,
          { code: 'kubectl-failed' },
        );
    }
    this.#namespaces.set(resource, namespaces);
  }

  /** Lists all objects of a kind. @returns for each version that is served: the error, or null */
  async list(kind: Kind): Promise<Map<string, string | null>> {
    const results = new Map<string, string | null>();
    const { resource } = kind.place;
    for (const apiVersion of this.#versionsOf(kind)) {
      for (const namespace of this.#namespaces.get(resource) ?? ['']) {
        const { reason, problem = null } = await this.#lastPage(
          collectionOf(apiVersion, { resource, namespace }),
        );
        if (reason !== 'NotFound') results.set(apiVersion, results.get(apiVersion) ?? problem);
      }
    }
    return results;
  }

  async #lastPage(path: string): Promise<KubeAnswer> {
    for (let next: string | undefined = ''; ; ) {
      const page: KubeAnswer = await this.#kubectl('get', `${path}?limit=500&continue=${inUrl(next)}`);
      next = textAt(JSON.parse(page.body ?? '{}'), 'metadata.continue');
      if (next === undefined) return page;
    }
  }

  /** The server fails on this very object, and not because it is busy or the caller lacks a permission. */
  async failsToRead(stored: Stored, apiVersion: string): Promise<boolean> {
    const { reason } = await this.#kubectl('get', pathOf(apiVersion, stored.place));
    if (reason !== '' && reason !== 'InternalError') return false;
    const absent = await this.#kubectl(
      'get',
      pathOf(apiVersion, { ...stored.place, name: 'etcd-nanny-absent' }),
    );
    return absent.reason === 'NotFound';
  }

  async #find({ place }: Stored, versions: readonly string[]) {
    for (const path of versions.map((version) => pathOf(version, place))) {
      const found = await this.#kubectl('get', path);
      if (found.reason !== 'NotFound') return { path, found };
    }
    return {};
  }

  #versionsOf({ place: { resource }, facts }: Kind): string[] {
    const known = resource.includes('.')
      ? [extension(resource)]
      : builtIn.filter((each) => each.resource === resource);
    const groups = facts?.apiVersion ? [groupOf(facts.apiVersion)] : known.map(({ group }) => group);
    return this.#versions.filter((version) => groups.includes(groupOf(version)));
  }

  async #get(path: string): Promise<unknown> {
    const { body, problem } = await this.#kubectl('get', path);
    if (body === undefined)
      throw new CliError(`The API server refused a request: ${problem}`, { code: 'kubectl-failed' });
    return JSON.parse(body);
  }
}

/** Any object of a kind, or just its resource. */
export type Kind = { readonly place: Pick<ObjectKey, 'resource'> } & Partial<Pick<Stored, 'facts'>>;
