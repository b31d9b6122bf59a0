import { membersIn } from '../core/model/members.ts';
import type { TenantRecord } from '../core/model/tenant.ts';
import { quorumLoss } from '../core/observe/health-problem.ts';
import { strangersSeen } from '../core/observe/member-list.ts';
import type { Observation } from '../core/observe/observation.ts';
import { createObserver, type Observer } from '../core/observe/observe.ts';
import { spansFor } from '../core/plan/backup/choose.ts';
import { ofTenant } from '../core/plan/backup/own.ts';
import { isFromStore } from '../core/plan/remediation/from-store.ts';
import { survivorsOf } from '../core/plan/remediation/survivor.ts';
import type { BackupObjects, NannyClient, Volumes } from '../core/ports.ts';
import type { Controller } from '../core/reconcile/controller.ts';
import { type OperationDeps, operationAwakeMs, operationParts } from '../core/reconcile/operation-parts.ts';
import { bootstrapPerformers } from '../core/steps/bootstrap.ts';
import { readCatalogue } from '../core/steps/catalogue.ts';
import { clientChangePerformers } from '../core/steps/client-changes.ts';
import { diskPerformers } from '../core/steps/disks.ts';
import { distrustPerformers } from '../core/steps/distrust.ts';
import { incarnationPerformers } from '../core/steps/incarnation.ts';
import { workPerformers } from '../core/steps/worker.ts';
import type { HashKvAnswer } from '../core/wire/admin.ts';
import { remediatePerformers } from './perform.ts';
import { planRemediate } from './plan.ts';

export type RemediateWorkDeps = OperationDeps & {
  readonly nannies: NannyClient;
  readonly objects: Pick<BackupObjects, 'list'>;
  readonly volumes: Pick<Volumes, 'list' | 'copy'>;
};

/** What remediate brings to the reconcile loop. */
export function remediateController(deps: RemediateWorkDeps): Controller {
  const zones = deps.cell.subnets.map((subnet) => subnet.zone);
  return {
    name: 'remediate',
    awakeMs: operationAwakeMs,
    plan: (tenant, observation, now) =>
      planRemediate(tenant, observation, now, { zones, taskDefinitions: deps.cell.taskDefinitions }),
    observer: () => withRestorable(deps, withHashes(deps.nannies, remediateObserver(deps))),
    performers: {
      ...bootstrapPerformers(deps),
      ...operationParts(deps).performers,
      ...clientChangePerformers(deps),
      ...distrustPerformers(deps),
      ...workPerformers(deps),
      ...incarnationPerformers(deps),
      ...diskPerformers(deps),
      ...remediatePerformers(deps),
    },
  };
}

function remediateObserver({ cell, clock, runtime, nannies, names }: RemediateWorkDeps): Observer {
  return createObserver(
    { cell, clock, runtime, nannies, names },
    {
      // Before a new incarnation begins, every old task has to be STOPPED (S5), also those that no record names.
      listTasks: (tenant, last) =>
        tenant.remediation?.recovery?.source !== undefined ||
        tenant.unowned !== undefined ||
        (last !== undefined && strangersSeen(tenant, last).length > 0) ||
        membersIn(tenant, 'leaving').length > 0,
      askNannies: (tenant) => tenant.incarnation.state !== 'gathering',
    },
  );
}

/** Adds disks and backups to the observation while quorum is lost and no member is left that could give a snapshot. */
function withRestorable(deps: RemediateWorkDeps, observer: Observer): Observer {
  const { clock, objects, store, volumes } = deps;
  return {
    forget: observer.forget,
    async observe(tenant) {
      const observation = await observer.observe(tenant);
      const wanted =
        tenant.incarnation.state === 'formed' &&
        !isFromStore(tenant.remediation?.recovery) &&
        quorumLoss(tenant, observation, clock.now()) !== undefined &&
        survivorsOf(tenant, observation).length === 0;
      if (!wanted) return observation;
      const { cell, tenantId } = tenant;
      const [catalogue, disks] = await Promise.all([
        readCatalogue({ store, objects }, cell, tenantId, (all) =>
          spansFor({ kind: 'newest' }, ofTenant(all, tenant)),
        ),
        volumes.list(deps.cell, tenantId),
      ]);
      return { ...observation, catalogue: ofTenant(catalogue, tenant), disks };
    },
  };
}

/** While a CORRUPT alarm is on: adds the HashKV of every voter, at the newest revision that all of them have. */
function withHashes(nannies: NannyClient, observer: Observer): Observer {
  return {
    forget: observer.forget,
    async observe(tenant) {
      const observation = await observer.observe(tenant);
      const hashes = isCorrupt(observation) ? await hashesOf(nannies, tenant, observation) : undefined;
      return hashes === undefined ? observation : { ...observation, hashes };
    },
  };
}

const isCorrupt = ({ nannies }: Observation): boolean =>
  Object.values(nannies).some(
    (nanny) => nanny.reachable && nanny.status.alarms.some(({ alarm }) => alarm === 'CORRUPT'),
  );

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
        // The revision was compacted meanwhile, or the member is gone: the next pass asks again.
        return [];
      }
    }),
  );
  return Object.fromEntries(answers.flat());
}
