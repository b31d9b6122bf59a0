/**
 * The 32-bit FNV-1a hash of a string, as an unsigned integer. Stored records and alarm names depend on its values, so
 * they must never change.
 */
export function fnv1a(text: string): number {
  let hash = 0x811c9dc5;
  for (const character of text) hash = Math.imul(hash ^ character.charCodeAt(0), 0x01000193);
  return hash >>> 0;
}
