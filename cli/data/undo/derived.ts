import type { Objects } from './objects.ts';
import type { Stored } from './stored.ts';

/** Kubernetes' controllers make these from their owner, under a name that depends only on the owner. */
const namedAfterOwner = new Set(['replicasets', 'controllerrevisions', 'pods']);
/** These get a new name each time. */
const interchangeable = new Set(['pods', 'endpointslices', 'jobs']);

export const controllerUidOf = ({ facts }: Stored): string | undefined =>
  facts?.owners.find(({ isController }) => isController)?.uid;

/**
 * Whether Kubernetes makes the object by itself, so that a new one is as good as the old one. An encrypted object is
 * judged by its key alone.
 */
export function isDerived(object: Stored): boolean {
  const { resource, name } = object.place;
  if (resource === 'serviceaccounts') return name === 'default';
  if (resource === 'configmaps') return name === 'kube-root-ca.crt';
  if (resource === 'endpoints') return true;
  if (resource === 'jobs' && !object.facts?.job?.isFinished) return false;
  const hasController = object.facts === undefined || controllerUidOf(object) !== undefined;
  return hasController && (namedAfterOwner.has(resource) || interchangeable.has(resource));
}

/** Finds out whether a controller has made other objects in place of one that is gone. */
export function successorsIn(objects: Objects): (gone: Stored) => boolean {
  const controllers = new Map<string, Set<string | undefined>>();
  const isNew = ({ key, createRevision }: Stored) =>
    createRevision > objects.beforeRevision && !objects.before.has(key);
  return (gone) => {
    const [{ resource }, controller] = [gone.place, controllerUidOf(gone)];
    if (!interchangeable.has(resource) || controller === undefined || !isDerived(gone)) return false;
    if (!controllers.has(resource))
      controllers.set(resource, new Set(objects.list(resource).filter(isNew).map(controllerUidOf)));
    return controllers.get(resource)!.has(controller);
  };
}
