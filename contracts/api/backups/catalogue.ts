import { type DeltaRef, incarnationOfKey, type StoredObject } from '../../backup/keys.ts';
import type { Period, StreamGap } from '../../wire/stream-gap.ts';
import type { Backup } from './backup.ts';

export interface Catalogue {
  /** The tenant's first incarnation. Earlier ones belonged to a deleted tenant of the same name. @default 1 */
  readonly first?: number | undefined;
  /** The first incarnation that a user may restore. @default first */
  readonly reach?: number | undefined;
  /** Newest first, of all incarnations. */
  readonly backups: readonly Backup[];
  /** By incarnation: the key after which its deltas were not listed, except for the spans that were requested. */
  readonly cutAfter?: Readonly<Record<number, string>>;
  /** From the tenant's record: every write acknowledged before `at` has at most this revision. */
  readonly current?: { readonly incarnation: number; readonly revision: number; readonly at: string };
  /** From the tenant's record: the gaps that the shipping members have reported. */
  readonly gaps?: readonly StreamGap[] | undefined;
  /** From the tenant's record: the times in the deltas are wrong for these periods. */
  readonly clockCorrections?: readonly Period[] | undefined;
  /** Deltas by incarnation, in the order of their first revisions. */
  readonly deltas: Readonly<Record<number, readonly DeltaRef[]>>;
  /**
   * Objects below the tenant's prefix other than deltas: full snapshots, with or without a manifest, and prepared
   * snapshots.
   */
  readonly objects: readonly StoredObject[];
}

/** The backups of incarnations from `first` on, and the objects that they need under any prefix. */
export function catalogueFrom(catalogue: Catalogue, first: number): Catalogue {
  if (first <= 1) return catalogue;
  const backups = catalogue.backups.filter(({ incarnation }) => incarnation >= first);
  const named = new Set(backups.map(({ key }) => key));
  return {
    ...catalogue,
    backups,
    deltas: Object.fromEntries(
      Object.entries(catalogue.deltas).filter(([incarnation]) => Number(incarnation) >= first),
    ),
    objects: catalogue.objects.filter(
      ({ key }) => named.has(key) || (incarnationOfKey(key) ?? first) >= first,
    ),
  };
}
