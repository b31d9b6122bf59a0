/** How large a database is made, and of what. */
export interface Size {
  /** The name in messages and in the table. */
  readonly name: string;
  /** Size of one member's database file; an estimate if `keys` is given. */
  readonly bytes: number;
  readonly keys?: number;
  readonly valueBytes: number;
  /** Keys that one transaction writes. */
  readonly together: number;
}

const GiB = 1024 ** 3;
export const sizeUsage = '[--gib 0.1 to 7 | --keys 10000 to 10000000]';
const defaultGib = 0.25;
/** The size of one request. */
const entryBytes = 32_000;
const smallValueBytes = 256;
/**
 * etcd's overhead for a small value: key, revisions, page and element headers, and the free space of half-full pages.
 */
const perKeyBytes = 170;

/** In MiB: space for the database and for concurrent writes. */
export const quotaOf = ({ bytes }: Size): number =>
  Math.min(8192, Math.ceil((bytes / 1024 ** 2) * 1.3) + 256);

/** @returns the size, or a message that says what is wrong with the options */
export function readSize({
  gib,
  keys,
}: {
  gib: string | undefined;
  keys: string | undefined;
}): Size | string {
  if (gib !== undefined && keys !== undefined) return 'Either --gib or --keys.';
  if (keys !== undefined) {
    const count = Number(keys);
    if (!Number.isInteger(count) || count < 10_000 || count > 10_000_000)
      return '--keys is a whole number from 10000 to 10000000.';
    const bytes = count * (smallValueBytes + perKeyBytes);
    const name = `${count.toLocaleString('en')} keys`;
    return { name, bytes, keys: count, valueBytes: smallValueBytes, together: 100 };
  }
  const wanted = gib === undefined ? defaultGib : Number(gib);
  // The largest quota is 8 GiB, and the control plane reclaims space before the database reaches it.
  if (!(wanted >= 0.1 && wanted <= 7)) return '--gib is a number from 0.1 to 7.';
  return { name: `${wanted} GiB`, bytes: wanted * GiB, valueBytes: entryBytes, together: 1 };
}
