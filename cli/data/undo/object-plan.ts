import type { Selection, UndoPreview } from '../../../lambdas/text/data/documents.ts';
import { CliError } from '../../errors.ts';
import { plural } from '../../format.ts';
import type { Comparison } from '../comparison.ts';
import { objectAt } from '../kubernetes/keys.ts';
import type { Selector } from '../selector.ts';
import { textOf } from '../text.ts';
import { dependentsOf } from './dependents.ts';
import { noticesOf } from './notices.ts';
import { Objects } from './objects.ts';
import type { ObjectPlan } from './put-back.ts';
import { skipsAmong } from './rules.ts';
import type { Skips } from './skips.ts';
import { printable, type Stored, type Write } from './stored.ts';
import { surroundingsOf, transientResources } from './surroundings.ts';

type ObjectOptions = Selection & { readonly withDependents?: boolean | undefined };

/** The rows of a comparison that an undo writes, divided into plain keys and Kubernetes objects. */
export interface DividedRows {
  readonly plainRows: readonly number[];
  readonly objectRows: readonly number[];
  /** Undefined if `objectRows` is empty. */
  readonly kubernetes: ObjectPlan | undefined;
  readonly notices: UndoPreview['notices']['items'];
  readonly warnings: readonly string[];
}

const bufferOf = (name: string): Buffer => Buffer.from(name, 'latin1');

/**
 * The part of an undo's plan that decodes Kubernetes objects. It is loaded only if a selection may have any.
 * @throws CliError
 */
export function objectPlanner(
  tenantId: string,
  comparison: Comparison,
  selector: Selector,
  options: ObjectOptions,
) {
  const { namespace, names, withDependents } = options;
  const objects = new Objects(comparison, selector.root);
  if (namespace !== undefined && !names?.length) checkNamespace(tenantId, comparison, objects, namespace);
  const dependents = withDependents
    ? dependentsOf(objects, (name) => selector.matches(bufferOf(name)))
    : undefined;
  const nameOf = (row: number) => comparison.keyOf(row).toString('latin1');
  const isObject = (row: number) =>
    [objects.before, objects.now].some((state) => state.get(nameOf(row))?.isObject);
  const writeOf = (row: number): Write => ({ key: nameOf(row), wanted: objects.before.get(nameOf(row)) });

  return {
    isDependent: (key: Buffer) =>
      dependents?.has(key.toString('latin1')) === true && !selector.isExcluded(key),

    isTransient: (key: Buffer) => transientResources.has(objectAt(key, selector.root)?.resource ?? ''),

    /** Leaves out the objects that are not safe to write, and adds them to `skips`. */
    divide(rows: readonly number[], skips: Skips): DividedRows {
      const { at, revision } = comparison.to;
      const candidates = rows.filter(isObject);
      const refused = skipsAmong(objects, candidates.map(writeOf), Date.parse(at));
      for (const [name, { reason, detail }] of refused) skips.add(reason, bufferOf(name), detail);
      const objectRows = candidates.filter((row) => !refused.has(nameOf(row)));
      const writes = objectRows.map(writeOf);
      const isFollowed = surroundingsOf(selector, options);
      return {
        plainRows: candidates.length === 0 ? rows : rows.filter((row) => !isObject(row)),
        objectRows,
        kubernetes: writes.length > 0 ? { objects, writes, revision, isFollowed } : undefined,
        notices: noticesOf(objects, writes).map(({ key, message }) => ({
          key: textOf(bufferOf(key)),
          message,
        })),
        warnings: warningsOf(objects, writes, options),
      };
    },
  };
}

/** @throws CliError if the namespace cannot be brought back from that state */
function checkNamespace(tenantId: string, { from }: Comparison, objects: Objects, namespace: string): void {
  const key = `${objects.root}namespaces/${namespace}`;
  const before = objects.before.get(key);
  const refuse = (problem: string) => new CliError(problem, { code: 'conflict' });
  const findTime = `Find a time before its deletion began: nanny history ${tenantId} ${printable(key)}`;
  const then = `at revision ${from.revision} (${from.at})`;
  if (before === undefined && !objects.now.has(key)) {
    throw refuse(
      `There was no namespace "${namespace}" ${then}. ${findTime}\nIf the API server does not store its objects below ${objects.root}, give its --etcd-prefix.`,
    );
  }
  if (before?.facts?.isTerminating) {
    throw refuse(`The namespace "${namespace}" was already being deleted ${then}. ${findTime}`);
  }
}

/** The limits of an undo with these writes. */
function warningsOf(objects: Objects, writes: readonly Write[], { withDependents }: ObjectOptions): string[] {
  const isUnreadable = (object: Stored | undefined) => object !== undefined && object.facts === undefined;
  const unreadable = writes.filter(({ wanted }) => isUnreadable(wanted));
  const written = new Set(writes.map(({ key }) => key));
  const unselected = withDependents
    ? [...objects.before.values()].filter(
        (object) => !objects.now.has(object.key) && !written.has(object.key) && isUnreadable(object),
      )
    : [];
  return [
    writes.some(({ key }) => !objects.now.has(key)) &&
      'Only Kubernetes objects come back. Deleted volumes, load balancers and the state of containers do not.',
    writes.some(({ wanted }) => wanted === undefined) &&
      'Kubernetes runs no finalizers for objects that an undo deletes.',
    unreadable.length > 0 &&
      `The owners of ${plural(unreadable.length, 'encrypted or damaged object')} are not known. Kubernetes deletes such an object again if its owner is gone.`,
    unreadable.some(({ wanted }) => wanted!.place.resource === 'namespaces') &&
      'The namespace is encrypted. Check that its deletion had not begun at that time.',
    unselected.length > 0 &&
      `--with-dependents cannot read the owners of ${plural(unselected.length, 'deleted object')}, such as ${printable(unselected[0]!.key)}. Select those that you need by name.`,
  ].filter((warning) => warning !== false);
}
