import pMap from 'p-map';
import type { UndoPreview } from '../../../client/text/data/documents.ts';
import { shellWord } from '../../../contracts/api/shell-word.ts';
import { plural } from '../../output/format.ts';
import { CliError } from '../../system/errors.ts';
import { openKubectl } from '../../system/kubectl.ts';
import { throttled } from '../backups.ts';
import type { Comparison } from '../comparison.ts';
import { objectAt } from '../kubernetes/keys.ts';
import type { Skips } from '../skips.ts';
import { ApiServer } from './api-server.ts';
import { dependentsOf } from './dependents.ts';
import { sparingHelm } from './helm.ts';
import { requireListable } from './listing.ts';
import { withMethod } from './methods.ts';
import { noticesOf } from './notices.ts';
import { Objects } from './objects.ts';
import { rawValueOf } from './overwrite.ts';
import type { PlanInput, PlanOptions } from './plan-input.ts';
import type { ObjectPlan } from './put-back.ts';
import { skipsAmong } from './rules.ts';
import { isAlive, printable, type Stored, type Write } from './stored.ts';
import { surroundingsOf, transientResources } from './surroundings.ts';

export interface PlannedObjects extends Pick<UndoPreview, 'warnings' | 'isReversible'> {
  /** The rows of the comparison to write, with their values now and after the write. */
  readonly rows: ReadonlyMap<
    number,
    { kind: string; values(): readonly [Buffer | undefined, Buffer | undefined] }
  >;
  readonly plan: ObjectPlan;
  readonly notices: UndoPreview['notices']['items'];
}

const bufferOf = (name: string): Buffer => Buffer.from(name, 'latin1');

/**
 * The part of an undo's plan that decodes Kubernetes objects. It is loaded only if a selection may have any.
 * @throws CliError
 */
export async function objectPlanner({
  context,
  tenantId,
  comparison,
  selector,
  cluster,
  options,
}: PlanInput) {
  const { withDependents, kubeconfig, kubeContext } = options;
  const api =
    kubeconfig === undefined
      ? undefined
      : new ApiServer(await openKubectl(context.world, kubeconfig, kubeContext));
  await api?.checkStorage(tenantId, cluster, selector.root);
  const objects = new Objects(comparison, selector.root);
  if (selector.namespace !== undefined) checkNamespace(tenantId, comparison, objects, selector.namespace);
  const dependents = withDependents
    ? dependentsOf(objects, (name) => selector.matches(bufferOf(name)))
    : undefined;
  const nameOf = (row: number) => comparison.keyOf(row).toString('latin1');
  const rowOf = ({ key, wanted, values }: Write) => {
    const current = objects.now.get(key);
    const described = {
      kind: printable((wanted ?? current)!.place.resource),
      values: () =>
        values ?? ([current?.value(), wanted && rawValueOf(objects, { wanted, current })] as const),
    };
    return [comparison.rowOf(bufferOf(key)), described] as const;
  };

  return {
    isDependent: (key: Buffer) =>
      dependents?.has(key.toString('latin1')) === true && !selector.isExcluded(key),

    isTransient: (key: Buffer) => transientResources.has(objectAt(key, selector.root)?.resource ?? ''),

    isObject: (row: number) =>
      [objects.before, objects.now].some((state) => state.get(nameOf(row))?.isObject),

    /** Leaves out the objects that are not known to be safe to write, and adds them to `skips`. */
    async plan(rows: readonly number[], skips: Skips): Promise<PlannedObjects> {
      const [{ at, revision }, report] = [comparison.to, throttled(context)];
      const candidates = await pMap(
        [...rows.map(nameOf).entries()],
        ([n, key]) => {
          context.signal?.throwIfAborted();
          report(() => `Checked ${n} of ${plural(rows.length, 'object')}`);
          return withMethod(objects, { key, wanted: objects.before.get(key) }, api);
        },
        { concurrency: 8 },
      );
      const helm = sparingHelm(objects, candidates);
      const refused = skipsAmong(objects, helm.writes, Date.parse(at));
      for (const [name, { reason, detail }] of refused) skips.add(reason, bufferOf(name), detail);
      const writes = helm.writes.filter(({ key }) => !refused.has(key));
      if (api) await requireListable(api, objects, writes);
      const touched = [
        objects.get('namespaces', '', selector.namespace ?? ''),
        ...writes.map(({ key }) => objects.now.get(key)),
      ];
      return {
        rows: new Map(writes.map(rowOf)),
        plan: { objects, writes, revision, isFollowed: surroundingsOf(selector), api },
        notices: noticesOf(objects, writes).map(({ key, message }) => ({ key: printable(key), message })),
        warnings: [...helm.warnings, ...warningsOf(objects, writes, options)],
        isReversible: !touched.some((object) => object?.facts?.isTerminating),
      };
    },
  };
}

/** @throws CliError if the namespace cannot be brought back from that state */
function checkNamespace(tenantId: string, { from }: Comparison, objects: Objects, namespace: string): void {
  const key = `${objects.root}namespaces/${namespace}`;
  const before = objects.before.get(key);
  const refuse = (problem: string) => new CliError(problem, { code: 'conflict' });
  const findTime = `Find a time before its deletion began: nanny history ${tenantId} ${shellWord(printable(key))}`;
  const then = `at revision ${from.revision} (${from.at})`;
  // An extension API server has the content of namespaces, but not the namespaces.
  const hasContent = () =>
    objects.list('namespaces').length === 0 &&
    [...objects.before.values(), ...objects.now.values()].some(({ place }) => place.namespace === namespace);
  if (before === undefined && !objects.now.has(key) && !hasContent()) {
    throw refuse(
      `There was no namespace "${namespace}" ${then}. If the API server does not store its objects below ${printable(objects.root)}, give its --etcd-prefix. ${findTime}`,
    );
  }
  if (before?.facts?.isTerminating) {
    throw refuse(`The namespace "${namespace}" was already being deleted ${then}. ${findTime}`);
  }
}

/** The limits of an undo with these writes. */
function warningsOf(
  objects: Objects,
  writes: readonly Write[],
  { withDependents, namespace, names, kubeconfig }: PlanOptions,
): string[] {
  const isUnreadable = (object: Stored | undefined) => object !== undefined && object.facts === undefined;
  const unreadable = writes.filter(({ wanted }) => isUnreadable(wanted));
  const written = new Set(writes.map(({ key }) => key));
  const unselected =
    withDependents && (namespace === undefined || names?.length)
      ? [...objects.before.values()].filter(
          (object) => !objects.now.has(object.key) && !written.has(object.key) && isUnreadable(object),
        )
      : [];
  return [
    writes.some(({ key }) => !objects.now.has(key)) &&
      'Only Kubernetes objects come back. Deleted volumes, load balancers and the state of containers do not.',
    writes.some(({ key }) => isAlive(objects.now.get(key))) &&
      kubeconfig === undefined &&
      'Admission webhooks and policies do not see these writes. With --kubeconfig, they check the objects that exist.',
    writes.some(({ wanted, isByApi }) => isByApi && wanted === undefined) &&
      'A deleted object stays until its finalizers have run.',
    unreadable.length > 0 &&
      `The owners of ${plural(unreadable.length, 'encrypted or damaged object')} are not known. Kubernetes deletes such an object again if its owner is gone.`,
    unreadable.some(({ wanted }) => wanted!.place.resource === 'namespaces') &&
      'The namespace is encrypted. Check that its deletion had not begun at that time.',
    unselected.length > 0 &&
      `--with-dependents cannot read the owners of ${plural(unselected.length, 'deleted object')}, such as ${printable(unselected[0]!.key)}. Select those that you need by name.`,
  ].filter((warning) => warning !== false);
}
