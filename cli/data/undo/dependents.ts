import type { Objects } from './objects.ts';

/**
 * The keys of the objects that the selected ones own or contain in either state, at any depth. The owners of an
 * encrypted object are not known.
 */
export function dependentsOf(objects: Objects, isSelected: (key: string) => boolean): Set<string> {
  const below = new Map<string, string[]>();
  for (const object of new Set([...objects.before.values(), ...objects.now.values()])) {
    for (const above of [...objects.ownerKeys(object), ...objects.containersOf(object.place)]) {
      below
        .set(above, below.get(above) ?? [])
        .get(above)!
        .push(object.key);
    }
  }
  const found = new Set([...below.keys()].filter(isSelected));
  for (const key of found) for (const dependent of below.get(key) ?? []) found.add(dependent);
  return found;
}
