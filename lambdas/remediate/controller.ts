import type { HashKvAnswer } from '../../contracts/wire/admin.ts';
import type { MemberLog } from '../../contracts/wire/recovery.ts';
import { zonesOf } from '../core/model/cell.ts';
import { leavesDisk } from '../core/model/left-disks.ts';
import { membersIn, membersOf } from '../core/model/members.ts';
import type { TenantRecord } from '../core/model/tenant.ts';
import { unknownMembersSeen } from '../core/observe/member-list.ts';
import type { Catalogue, Observation } from '../core/observe/observation.ts';
import { createObserver, type Observer } from '../core/observe/observe.ts';
import { withListings } from '../core/observe/sources.ts';
import { spansFor } from '../core/plan/backup/choose.ts';
import { ofTenant } from '../core/plan/backup/own.ts';
import { unregisteredBackups } from '../core/plan/backup/unregistered.ts';
import { mustListTasks } from '../core/plan/membership/index.ts';
import { needsListings } from '../core/plan/remediation/choose-recovery.ts';
import type { RepairStep } from '../core/plan/step-sets.ts';
import type { BackupObjects, Descriptors, NannyClient, Volumes } from '../core/ports.ts';
import type { ControllerFor } from '../core/reconcile/controller.ts';
import { type OperationDeps, operationParts } from '../core/reconcile/operation-parts.ts';
import { bootstrapPerformers } from '../core/steps/bootstrap.ts';
import { readCatalogue } from '../core/steps/catalogue.ts';
import { clientChangePerformers } from '../core/steps/client-changes.ts';
import { diskPerformers } from '../core/steps/disks.ts';
import { incarnationPerformers, newIncarnationPerformers } from '../core/steps/incarnation.ts';
import { remediatePerformers } from '../core/steps/repair.ts';
import { reseedPerformers } from '../core/steps/reseed.ts';
import { spacePerformers } from '../core/steps/space.ts';
import { suspectPerformers } from '../core/steps/suspect.ts';
import { workPerformers } from '../core/steps/worker.ts';
import { planRemediate } from './plan.ts';

export type RemediateWorkDeps = OperationDeps & {
  readonly descriptors: Pick<Descriptors, 'get' | 'claim'>;
  readonly nannies: NannyClient;
  readonly objects: Pick<BackupObjects, 'list'>;
  readonly volumes: Pick<Volumes, 'list' | 'copy'>;
};

/** The controller of the remediate function. */
export function remediateController(deps: RemediateWorkDeps): ControllerFor<RepairStep> {
  const zones = zonesOf(deps.cell);
  const parts = operationParts(deps);
  return {
    ...parts,
    name: 'remediate',
    plan: (tenant, observation, now) =>
      planRemediate(tenant, observation, now, { zones, taskDefinitions: deps.cell.taskDefinitions }),
    observer: () => remediateObserver(deps),
    performers: {
      ...bootstrapPerformers(deps),
      ...parts.performers,
      ...clientChangePerformers(deps),
      ...suspectPerformers(deps),
      ...workPerformers(deps),
      ...incarnationPerformers(deps),
      ...newIncarnationPerformers(deps),
      ...diskPerformers(deps),
      ...reseedPerformers(deps),
      ...spacePerformers(deps),
      ...remediatePerformers(deps),
    },
  };
}

function remediateObserver(deps: RemediateWorkDeps): Observer {
  const { cell, clock, runtime, nannies, names, volumes } = deps;
  const observer = createObserver(
    { cell, clock, runtime, nannies, names },
    {
      // Running members that the record does not know block a recovery (S5).
      listTasks: (tenant, last) =>
        tenant.remediation?.quorumLostSince !== undefined ||
        tenant.unowned !== undefined ||
        (last !== undefined && unknownMembersSeen(tenant, last).length > 0) ||
        mustListTasks(tenant, last),
      askNannies: (tenant) => tenant.incarnation.state !== 'gathering',
    },
  );
  const observe = async (tenant: TenantRecord): Promise<Observation> => {
    const observation = await observer.observe(tenant);
    const hashes = isCorrupt(observation) ? await hashesOf(nannies, tenant, observation) : undefined;
    const isLost = tenant.remediation?.quorumLostSince !== undefined;
    const logs = isLost ? await logsOf(nannies, tenant, observation) : undefined;
    return { ...observation, ...(hashes && { hashes }), ...(logs && { logs }) };
  };
  return {
    ...observer,
    observe: withListings(clock, observe, (tenant, observation) =>
      needsListings(tenant, observation, clock.now())
        ? {
            catalogue: () => catalogueForRecovery(deps, tenant),
            disks: async () =>
              membersOf(tenant).some((member) => leavesDisk(tenant, member))
                ? volumes.list(cell, tenant.tenantId)
                : [],
          }
        : undefined,
    ),
  };
}

/** Registers first the backups whose members were lost between upload and manifest: they may hold the latest writes. */
async function catalogueForRecovery(deps: RemediateWorkDeps, tenant: TenantRecord): Promise<Catalogue> {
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
  const answering = membersIn(tenant, 'voting', 'learner').filter(
    ({ name }) => observation.nannies[name]?.reachable,
  );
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

const isCorrupt = ({ nannies }: Observation): boolean =>
  Object.values(nannies).some(
    (nanny) => nanny.reachable && nanny.status.alarms.some(({ alarm }) => alarm === 'CORRUPT'),
  );

/** The HashKV of every voter, at the newest revision that all of them have. */
async function hashesOf(
  nannies: NannyClient,
  tenant: TenantRecord,
  observation: Observation,
): Promise<Record<string, HashKvAnswer> | undefined> {
  const voters = membersIn(tenant, 'voting').flatMap((member) => {
    const nanny = observation.nannies[member.name];
    const self = nanny?.reachable ? nanny.status.self : undefined;
    return self === undefined ? [] : [{ member, revision: self.revision }];
  });
  if (voters.length === 0) return undefined;
  const revision = Math.min(...voters.map((voter) => voter.revision));
  const answers = await Promise.all(
    voters.map(async ({ member }): Promise<[string, HashKvAnswer][]> => {
      try {
        return [[member.name, await nannies.hashKv({ tenant, ip: member.ip }, revision)]];
      } catch {
        // The revision was compacted meanwhile, or the member is gone: the next reconcile asks again.
        return [];
      }
    }),
  );
  return Object.fromEntries(answers.flat());
}
