/** Whether two JSON values are equal. Key order is ignored, because DynamoDB does not preserve it. */
export const isSameValue = (a: unknown, b: unknown): boolean => inOrder(a) === inOrder(b);

/** JSON with sorted keys. */
export const inOrder = (value: unknown): string | undefined =>
  JSON.stringify(value, (_key, item) =>
    typeof item === 'object' && item !== null && !Array.isArray(item)
      ? Object.fromEntries(Object.entries(item).sort(([a], [b]) => (a < b ? -1 : 1)))
      : item,
  );
