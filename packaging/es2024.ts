/**
 * The functions of ES2024 that Node 20 lacks. esbuild puts them in place of the built-in ones wherever the package uses
 * those (https://esbuild.github.io/api/#inject). Patching the globals would come too late for shared chunks, which run
 * before the entry point, and would change the CDK app that loads the constructs.
 */
function groupByMap<K, V>(items: Iterable<V>, keyOf: (item: V, index: number) => K): Map<K, V[]> {
  const groups = new Map<K, V[]>();
  let index = 0;
  for (const item of items) {
    const key = keyOf(item, index++);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

const groupByObject = <V>(
  items: Iterable<V>,
  keyOf: (item: V, index: number) => PropertyKey,
): Record<PropertyKey, V[]> =>
  Object.assign(Object.create(null), Object.fromEntries(groupByMap(items, keyOf)));

function withResolvers<T>(): PromiseWithResolvers<T> {
  let settle!: Omit<PromiseWithResolvers<T>, 'promise'>;
  const promise = new Promise<T>((resolve, reject) => {
    settle = { resolve, reject };
  });
  return { promise, ...settle };
}

export {
  groupByMap as 'Map.groupBy',
  groupByObject as 'Object.groupBy',
  withResolvers as 'Promise.withResolvers',
};
