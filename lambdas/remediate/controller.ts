import { type HandoverWorkDeps, handoverParts, withSources } from '../controller/handover-parts.ts';
import type { RepairStep } from '../engine/step-sets.ts';
import { spansFor } from '../features/backup/plan/choose.ts';
import { readCatalogue } from '../features/backup/steps/catalogue.ts';
import { suspectHandlers } from '../features/backup/steps/suspect.ts';
import { disputedHashes } from '../features/consistency/observe.ts';
import { compareHandlers, disputeHandlers } from '../features/consistency/steps.ts';
import { mustListTasks } from '../features/membership/plan/index.ts';
import { unknownMembersSeen } from '../features/quorum/member-list.ts';
import { decidingBackups, needsCatalogue } from '../features/repair/plan/tie.ts';
import { clientChangeHandlers } from '../features/repair/steps/client-changes.ts';
import { copyHandlers } from '../features/repair/steps/copies.ts';
import { quarantineHandlers } from '../features/repair/steps/quarantine.ts';
import { repairHandlers } from '../features/repair/steps/repair.ts';
import { slownessHandlers } from '../features/repair/steps/slow.ts';
import { spaceHandlers } from '../features/repair/steps/space.ts';
import { planRemediate } from '../features/triage/plan/repair.ts';
import { zonesOf } from '../model/cell.ts';
import { disputeOf, isSettled } from '../model/record/consistency.ts';
import { handoverOf } from '../model/record/handover.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Catalogue, Observation } from '../observe/observation.ts';
import { withListings } from '../observe/sources.ts';
import type { ControllerFor } from '../reconciler/controller.ts';
import { createObserver, type Observer } from '../reconciler/observe.ts';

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
      ...compareHandlers(deps),
      ...disputeHandlers(deps),
      ...quarantineHandlers(deps),
      ...copyHandlers(deps),
      ...slownessHandlers(deps),
      ...spaceHandlers(deps),
      ...repairHandlers(deps),
    },
  };
}

function remediateObserver(deps: HandoverWorkDeps): Observer {
  const { cell, clock, runtime, nannies, names } = deps;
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
  const withHashes = async (tenant: TenantRecord): Promise<Observation> => {
    const observation = await observer.observe(tenant);
    if (disputeOf(tenant) === undefined || isSettled(tenant) || handoverOf(tenant)?.stage.name === 'start')
      return observation;
    const hashes = await disputedHashes(nannies, tenant, observation);
    return { ...observation, ...(hashes && { hashes }) };
  };
  const observe = withListings(clock, withHashes, (tenant, observation) => {
    const spans = (all: Catalogue) => spansFor({ kind: 'newest' }, decidingBackups(tenant, all));
    const catalogue = () => readCatalogue(deps, cell.id, tenant.tenantId, spans);
    return !handoverOf(tenant) && needsCatalogue(tenant, observation) ? { catalogue } : undefined;
  });
  return { ...observer, observe };
}

const hasSeal = ({ nannies }: Observation): boolean =>
  Object.values(nannies).some((nanny) => nanny.reachable && nanny.status.sealed !== undefined);
