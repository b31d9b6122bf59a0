import type { Backups } from './backups.ts';
import { decode } from './kubernetes/decode.ts';
import table from './kubernetes/generated/types.json' with { type: 'json' };
import { at, listAt } from './kubernetes/json.ts';
import { crdResource, objectAt } from './kubernetes/keys.ts';
import { builtInResources, extension, type Resource, resourcesNamed } from './kubernetes/resources.ts';

/**
 * The resources that each of these types can mean. As in kubectl, a built-in type wins over a custom one. The backups
 * are searched for CustomResourceDefinitions only if a type is not built in.
 */
export async function resolveTypes(
  types: readonly string[],
  backups: Backups,
  root: string,
): Promise<Map<string, string[]>> {
  const builtIn = builtInResources(Object.keys(table.kinds));
  const resolved = new Map(types.map((type) => [type, resourcesNamed(type, builtIn)]));
  const unknown = types.filter((type) => resolved.get(type)!.length === 0);
  const custom = unknown.length === 0 ? [] : await customResourcesIn(backups, root);
  for (const type of unknown) resolved.set(type, resourcesNamed(type, custom));
  return resolved;
}

async function customResourcesIn(backups: Backups, root: string): Promise<Resource[]> {
  const found = new Map<string, Resource>();
  await backups.replayBothEnds(({ key, value, isDeletion }) => {
    const place = objectAt(key, root);
    if (isDeletion || place?.resource !== crdResource || found.has(place.name)) return;
    const names = at(decode(value, true)?.object, 'spec.names');
    const aliases = [at(names, 'singular'), at(names, 'kind'), ...listAt(names, 'shortNames')];
    found.set(place.name, extension(place.name, ...aliases.filter((name) => typeof name === 'string')));
  });
  return [...found.values()];
}
