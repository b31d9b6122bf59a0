// Divides the backups under one name among the tenants that have had this name. Each generation of a cluster, an
// *incarnation*, has a number, and a new tenant continues the numbering of a deleted one. If the deleted tenant had
// incarnations 1 to 3, the new tenant's `firstIncarnation` is 4.

import { type Catalogue, catalogueFrom } from '../../../../../contracts/api/backups/catalogue.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

/**
 * The parts of a record that say which backups are the tenant's. `continues` is set if it was restored from a deleted
 * one.
 */
export type Lived = Pick<TenantRecord, 'firstIncarnation' | 'continues' | 'backups'>;

/** The first incarnation that can be restored: its own, or that of the deleted tenant it was restored from. */
export const reachOf = ({ firstIncarnation = 1, continues }: Lived): number =>
  Math.min(continues?.from ?? firstIncarnation, firstIncarnation);

/** The backups of one of several deleted tenants with the same name. */
export function catalogueBetween(
  catalogue: Catalogue,
  { first, last }: { readonly first: number; readonly last: number },
): Catalogue {
  const own = catalogueFrom(catalogue, first);
  return {
    ...own,
    first,
    reach: first,
    backups: own.backups.filter(({ incarnation }) => incarnation <= last),
    deltas: Object.fromEntries(
      Object.entries(own.deltas).filter(([incarnation]) => Number(incarnation) <= last),
    ),
  };
}

/** The backups of deleted tenants with this name, without the objects that the current tenant needs. */
export function before(catalogue: Catalogue, { firstIncarnation: first = 1 }: Lived): Catalogue {
  const own = catalogueFrom(catalogue, first);
  const needed = new Set(own.objects.map(({ key }) => key));
  return {
    backups: catalogue.backups.filter(({ incarnation }) => incarnation < first),
    deltas: Object.fromEntries(
      Object.entries(catalogue.deltas).filter(([incarnation]) => Number(incarnation) < first),
    ),
    objects: catalogue.objects.filter(({ key }) => !needed.has(key)),
  };
}
