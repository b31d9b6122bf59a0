import type { HashKvAnswer } from '../../contracts/wire/admin.ts';
import { type HandoverWorkDeps, handoverParts, withSources } from '../controller/handover-parts.ts';
import type { ControllerFor } from '../engine/controller.ts';
import type { RepairStep } from '../engine/step-sets.ts';
import { suspectHandlers } from '../features/backup/steps/suspect.ts';
import { unknownMembersSeen } from '../features/membership/member-list.ts';
import { mustListTasks } from '../features/membership/plan/index.ts';
import { clientChangeHandlers } from '../features/membership/steps/client-changes.ts';
import { planRemediate } from '../features/repair/plan/repair.ts';
import { repairHandlers } from '../features/repair/steps/repair.ts';
import { spaceHandlers } from '../features/space/steps.ts';
import { zonesOf } from '../model/cell.ts';
import { membersIn } from '../model/members.ts';
import type { TenantRecord } from '../model/tenant.ts';
import { isCorrupt } from '../observe/nanny-status.ts';
import type { Observation } from '../observe/observation.ts';
import { createObserver, type Observer } from '../observe/observe.ts';
import type { NannyClient } from '../ports/index.ts';

/** The controller of the remediate function. */
export function remediateController(deps: HandoverWorkDeps): ControllerFor<RepairStep> {
  const zones = zonesOf(deps.cell);
  const parts = handoverParts(deps);
  return {
    ...parts,
    name: 'remediate',
    plan: (tenant, observation, now) =>
      planRemediate(tenant, observation, now, { zones, taskDefinitions: deps.cell.taskDefinitions }),
    observer: () => withSources(deps, remediateObserver(deps)),
    handlers: {
      ...parts.handlers,
      ...clientChangeHandlers(deps),
      ...suspectHandlers(deps),
      ...spaceHandlers(deps),
      ...repairHandlers(deps),
    },
  };
}

function remediateObserver({ cell, clock, runtime, nannies, names }: HandoverWorkDeps): Observer {
  const observer = createObserver(
    { cell, clock, runtime, nannies, names },
    {
      // Running members that the record does not know block a recovery, and the lifting of a seal (S5).
      listTasks: (tenant, last) =>
        (tenant.handover ?? tenant.remediation?.quorumLostSince ?? tenant.membership?.unownedTasks) !==
          undefined ||
        (last !== undefined && (unknownMembersSeen(tenant, last).length > 0 || hasSeal(last))) ||
        mustListTasks(tenant, last),
      askNannies: (tenant) => tenant.incarnation.state !== 'gathering',
    },
  );
  const observe = async (tenant: TenantRecord): Promise<Observation> => {
    const observation = await observer.observe(tenant);
    const hashes = isCorrupt(observation) ? await hashesOf(nannies, tenant, observation) : undefined;
    return { ...observation, ...(hashes && { hashes }) };
  };
  return { ...observer, observe };
}

const hasSeal = ({ nannies }: Observation): boolean =>
  Object.values(nannies).some((nanny) => nanny.reachable && nanny.status.sealed !== undefined);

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
