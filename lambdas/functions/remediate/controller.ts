import type { Catalogue } from '../../../contracts/api/backups/catalogue.ts';
import type { Observation } from '../../engine/observe/observation.ts';
import { withListings } from '../../engine/observe/sources.ts';
import type { RepairStep } from '../../engine/step-sets.ts';
import { disputedHashes } from '../../features/1-cluster/consistency/observe.ts';
import { compareHandlers, disputeHandlers } from '../../features/1-cluster/consistency/steps.ts';
import { unknownMembersSeen } from '../../features/1-cluster/quorum/member-list.ts';
import { spansFor } from '../../features/2-records/backup/plan/choose.ts';
import { readCatalogue } from '../../features/2-records/backup/steps/catalogue.ts';
import { suspectHandlers } from '../../features/2-records/backup/steps/suspect.ts';
import { mustListTasks } from '../../features/3-maintenance/membership/plan/index.ts';
import { decidingBackups, tieNeedsCatalogue } from '../../features/3-maintenance/repair/plan/tie.ts';
import { clientChangeHandlers } from '../../features/3-maintenance/repair/steps/client-changes.ts';
import { copyHandlers } from '../../features/3-maintenance/repair/steps/copies.ts';
import { quarantineHandlers } from '../../features/3-maintenance/repair/steps/quarantine.ts';
import { repairHandlers } from '../../features/3-maintenance/repair/steps/repair.ts';
import { slownessHandlers } from '../../features/3-maintenance/repair/steps/slow.ts';
import { spaceHandlers } from '../../features/3-maintenance/repair/steps/space.ts';
import { planRemediate } from '../../features/5-oversight/triage/plan/repair.ts';
import { zonesOf } from '../../model/cell.ts';
import { disputeOf, isSettled } from '../../model/record/consistency.ts';
import { handoverOf } from '../../model/record/handover.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import type { ControllerFor } from '../../reconciler/controller.ts';
import { createObserver, type Observer } from '../../reconciler/observe.ts';
import { type HandoverWorkDeps, handoverParts, withSources } from '../shared/handover-parts.ts';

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
    return !handoverOf(tenant) && tieNeedsCatalogue(tenant, observation) ? { catalogue } : undefined;
  });
  return { ...observer, observe };
}

const hasSeal = ({ nannies }: Observation): boolean =>
  Object.values(nannies).some((nanny) => nanny.reachable && nanny.status.sealed !== undefined);
