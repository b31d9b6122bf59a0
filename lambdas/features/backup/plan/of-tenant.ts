import type { TenantRecord } from '../../../model/tenant.ts';
import type { Catalogue } from '../../../observe/observation.ts';
import { type Lived, reachOf } from '../catalogue/own.ts';
import { withDisputed } from './suspect.ts';

/** Adds what only the record knows: the tenant's incarnations, the state of its change stream, and an open dispute. */
export function ofTenant(catalogue: Catalogue, tenant: Lived | TenantRecord): Catalogue {
  const holder = tenant.backups?.holder;
  return {
    ...catalogue,
    ...('members' in tenant && { backups: withDisputed(tenant, catalogue.backups) }),
    first: tenant.firstIncarnation,
    reach: reachOf(tenant),
    clockCorrections: tenant.backups?.clockCorrections,
    ...(holder && {
      current: { incarnation: holder.incarnation, revision: holder.shippedRevision, at: holder.upToDateAt },
    }),
  };
}
