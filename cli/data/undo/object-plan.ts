import { CliError } from '../../errors.ts';
import { plural } from '../../format.ts';
import type { Comparison } from '../comparison.ts';
import { Objects } from './objects.ts';
import { printable, type Stored, type Write } from './stored.ts';

// The parts of an undo that decode objects. They are loaded only if a selection has any.
export { dependentsOf } from './dependents.ts';
export { noticesOf } from './notices.ts';
export { skipsAmong } from './rules.ts';
export { Objects };

/** @throws CliError if the namespace cannot be brought back from that state */
export function checkNamespace(
  tenantId: string,
  { from }: Comparison,
  objects: Objects,
  namespace: string,
): void {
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
export function warningsOf(
  objects: Objects,
  writes: readonly Write[],
  { withDependents }: { readonly withDependents?: boolean | undefined },
): string[] {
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
