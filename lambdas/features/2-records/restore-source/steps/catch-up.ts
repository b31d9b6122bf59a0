// A restore or a clone may be requested while the backups lack writes or users that the live cluster has. It then waits, and is
// pinned when they have arrived.

import { type DispatchDeps, dispatch } from '../../../../engine/dispatch.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import type { Handlers, Outcome } from '../../../../engine/step-handler.ts';
import type { Restore } from '../../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { spansFor } from '../../backup/plan/choose.ts';
import { ofTenant } from '../../backup/plan/of-tenant.ts';
import { type CatalogueDeps, readCatalogue } from '../../backup/steps/catalogue.ts';
import { caughtUpPin } from '../plan/catch-up.ts';

export type CatchUpDeps = CatalogueDeps & DispatchDeps & { readonly store: Pick<TenantStore, 'get'> };

export function catchUpHandlers(deps: CatchUpDeps) {
  return {
    async 'pin-restore'({ operationId }, { tenant, now }) {
      const { pin, target, requestedAt, catchUp } = tenant.restore!;
      const outcome = (message: string, change: Partial<Restore>): Outcome => ({
        message,
        mutate: (stored) => {
          if (stored.restore?.operationId !== operationId) return undefined;
          const { catchUp: _catchUp, ...restore } = stored.restore;
          return { ...stored, restore: { ...restore, ...change } };
        },
      });
      const fail = (reason: string) => outcome(`The restore has failed: ${reason}.`, { failed: reason });

      // The record is read first: the deltas that it reports as shipped are then in the listing.
      const source = await deps.store.get(pin.from);
      if (source === undefined || source.createdAt > requestedAt)
        return fail(`"${pin.from}" was deleted before its backups had caught up`);
      const catalogue = await catalogueOf(deps, source, target);
      const found = caughtUpPin(tenant.restore!, catalogue, source, now);
      if (found.kind === 'failed') return fail(found.problem);
      if (found.kind === 'behind') {
        // Only the sweep records the progress of the change stream.
        await dispatch(deps, source, now, { kind: 'wanted', controller: 'sweep' });
        const checked = { catchUp: { ...catchUp, checkedAt: now.toISOString() } };
        return { ...outcome('The backups have not caught up yet.', checked), event: 'none' };
      }
      return outcome(
        `The backups have caught up: revision ${found.pin.expectedRevision}, with everything written before ${found.pin.contentAt}.`,
        { pin: found.pin },
      );
    },
  } satisfies Handlers;
}

async function catalogueOf(deps: CatalogueDeps, source: TenantRecord, target: Restore['target']) {
  const { cell, tenantId } = source;
  const all = await readCatalogue(deps, cell, tenantId, (some) => spansFor(target, ofTenant(some, source)));
  return ofTenant(all, source);
}
