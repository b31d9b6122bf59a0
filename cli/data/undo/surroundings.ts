import type { Selection } from '../../../lambdas/text/data/documents.ts';
import { objectAt } from '../kubernetes/keys.ts';
import type { Selector } from '../selector.ts';

/** Old events and locks would mislead, and the API server maintains its own leases and allocations. */
export const transientResources = new Set([
  'events',
  'leases',
  'masterleases',
  'peerserverleases',
  'ranges',
  'ipaddresses',
]);
/** The namespaced objects that matter to an undo in another namespace. */
const sharedResources = new Set(['services']);

/**
 * The Kubernetes objects that an undo reads besides the selected ones, because they decide what is safe: owners, volumes,
 * and the Services that hold addresses.
 */
export function surroundingsOf(
  selector: Selector,
  { namespace, names = [] }: Selection,
): (key: Buffer) => boolean {
  if (!selector.mayHaveObjects) return () => false;
  // A name may be that of a cluster-scoped object, which can own objects in any namespace.
  const only = names.length === 0 ? namespace : undefined;
  return (key) => {
    const place = objectAt(key, selector.root);
    if (place === undefined || transientResources.has(place.resource)) return false;
    return only === undefined || ['', only].includes(place.namespace) || sharedResources.has(place.resource);
  };
}
