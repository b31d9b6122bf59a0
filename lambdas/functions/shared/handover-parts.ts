import type { Catalogue } from '../../../contracts/api/backups/catalogue.ts';
import type { MemberLog } from '../../../contracts/wire/recovery.ts';
import type { Observation } from '../../engine/observe/observation.ts';
import { withListings } from '../../engine/observe/sources.ts';
import type { BackupObjects, Descriptors } from '../../engine/ports/buckets.ts';
import type { NannyClient } from '../../engine/ports/nanny.ts';
import type { Volumes } from '../../engine/ports/tasks.ts';
import { workHandlers } from '../../features/1-cluster/worker/steps.ts';
import { spansFor } from '../../features/2-records/backup/plan/choose.ts';
import { ofTenant } from '../../features/2-records/backup/plan/of-tenant.ts';
import { unregisteredBackups } from '../../features/2-records/backup/plan/unregistered.ts';
import { readCatalogue } from '../../features/2-records/backup/steps/catalogue.ts';
import { catchUpHandlers } from '../../features/2-records/restore-source/steps/catch-up.ts';
import { preparedHandlers } from '../../features/2-records/restore-source/steps/prepared.ts';
import { bootstrapHandlers } from '../../features/4-lifecycle/creation/steps/bootstrap.ts';
import { mayHaveDisks } from '../../features/4-lifecycle/handover/plan/list-sources.ts';
import { needsListings } from '../../features/4-lifecycle/handover/plan/plan.ts';
import { claimIncarnation } from '../../features/4-lifecycle/handover/steps/claim-incarnation.ts';
import { handoverHandlers } from '../../features/4-lifecycle/handover/steps/handover.ts';
import { incarnationHandlers } from '../../features/4-lifecycle/handover/steps/incarnation.ts';
import { reseedHandlers } from '../../features/4-lifecycle/handover/steps/reseed.ts';
import { sourceHandlers } from '../../features/4-lifecycle/handover/steps/sources.ts';
import { dataMembers } from '../../features/4-lifecycle/handover/witnesses.ts';
import { handoverOf } from '../../model/record/handover.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import type { Observer } from '../../reconciler/observe.ts';
import { type OperationDeps, operationParts } from './operation-parts.ts';

export type HandoverWorkDeps = OperationDeps & {
  readonly descriptors: Pick<Descriptors, 'get' | 'claim' | 'lastClaim'>;
  readonly nannies: NannyClient;
  readonly objects: Pick<BackupObjects, 'list'>;
  readonly volumes: Pick<Volumes, 'list' | 'copy'>;
};

/** The defaults for a controller that can replace a cluster. */
export function handoverParts(deps: HandoverWorkDeps) {
  const parts = operationParts(deps);
  return {
    ...parts,
    handlers: {
      ...parts.handlers,
      ...bootstrapHandlers(deps, (tenant) => claimIncarnation(deps, tenant)),
      ...workHandlers(deps),
      ...catchUpHandlers(deps),
      ...preparedHandlers(deps),
      ...handoverHandlers(deps),
      ...sourceHandlers(deps),
      ...reseedHandlers(deps),
      ...incarnationHandlers(deps),
    },
  };
}

/**
 * Adds what a handover compares to each observation: logs, backups and disks. They are read after the members' states,
 * so they are final if those states show a sealed cluster.
 */
export function withSources(deps: HandoverWorkDeps, observer: Observer): Observer {
  const { cell, clock, nannies, volumes } = deps;
  const observe = async (tenant: TenantRecord): Promise<Observation> => {
    const observation = await observer.observe(tenant);
    const { stage, cause } = handoverOf(tenant) ?? {};
    // A restore discards the old cluster's data, and reading the logs would lengthen its outage.
    if (stage === undefined || ['start', 'undo'].includes(stage.name) || cause === 'restore')
      return observation;
    return { ...observation, logs: await logsOf(nannies, tenant, observation) };
  };
  return {
    ...observer,
    observe: withListings(clock, observe, (tenant, observation) => {
      const handover = handoverOf(tenant);
      const situation = handover && { tenant, observation, now: clock.now(), handover };
      if (situation === undefined || !needsListings(situation)) return undefined;
      return {
        catalogue: () => newestCatalogue(deps, tenant),
        disks: async () => (mayHaveDisks(situation) ? volumes.list(cell, tenant.tenantId) : []),
      };
    }),
  };
}

/** Registers first the backups whose members were lost between upload and manifest: they may hold the latest writes. */
async function newestCatalogue(deps: HandoverWorkDeps, tenant: TenantRecord): Promise<Catalogue> {
  const newest = (all: Catalogue) => spansFor({ kind: 'newest' }, ofTenant(all, tenant));
  const read = () => readCatalogue(deps, deps.cell.id, tenant.tenantId, newest);
  const catalogue = await read();
  const found = unregisteredBackups(catalogue, tenant);
  for (const backup of found) await deps.store.putBackup(backup);
  return ofTenant(found.length === 0 ? catalogue : await read(), tenant);
}

/** The end of the Raft log of every member whose nanny answers and can tell it. */
async function logsOf(
  nannies: NannyClient,
  tenant: TenantRecord,
  observation: Observation,
): Promise<Record<string, MemberLog>> {
  const answering = dataMembers(tenant).filter(({ name }) => observation.nannies[name]?.reachable);
  const answers = await Promise.all(
    answering.map(({ name, ip }) =>
      nannies.log({ tenant, ip }).then(
        (log): [string, MemberLog][] => [[name, log]],
        // Plans treat an unknown log as one that may be ahead of all others.
        () => [],
      ),
    ),
  );
  return Object.fromEntries(answers.flat());
}
