// The kinds of repair (docs/guides/operations.md#repairs). A new fault is one row.

import type { Decision } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { decideComparison } from '../../../1-cluster/consistency/plan/compare.ts';
import { waitForDns } from '../../../1-cluster/dns/plan/records.ts';
import {
  repairRecords,
  waitForName,
  whyRecordsChange,
  whyUnresolved,
} from '../../../1-cluster/dns/plan/repair.ts';
import type { MembershipContext } from '../../../3-maintenance/membership/plan/choose.ts';
import { recordPromoted } from '../../../3-maintenance/membership/plan/index.ts';
import type { Finding } from '../../../3-maintenance/repair/finding.ts';
import { undoChanges } from '../../../3-maintenance/repair/plan/client-changes.ts';
import { resolveDispute } from '../../../3-maintenance/repair/plan/dispute.ts';
import { launchAhead } from '../../../3-maintenance/repair/plan/launch-ahead.ts';
import { plannedMove } from '../../../3-maintenance/repair/plan/planned.ts';
import { awaitMitigation, mitigateSlowness, whyMitigate } from '../../../3-maintenance/repair/plan/slow.ts';
import { planSpaceReclaim } from '../../../3-maintenance/repair/plan/space.ts';
import { planRecovery } from '../../../4-lifecycle/handover/plan/recovery.ts';
import { unseal } from '../../../4-lifecycle/handover/plan/seal.ts';
import type { Cluster } from './cluster.ts';
import {
  findDispute,
  findFailedMember,
  findLeftFence,
  findLostQuorum,
  findMiscount,
  findSealed,
  findShortSpace,
  findUnownedTasks,
} from './findings.ts';
import { type Checked, failureRecheck, silenceRecheck, slownessRecheck } from './recheck.ts';
import {
  endUnneededWork,
  finishSurge,
  mustMoveFirst,
  rebalance,
  replaceOnRequest,
  startSeed,
  stopUnowned,
} from './remedies.ts';
import { repairMembers } from './repair-members.ts';

interface Repair {
  /**
   * Finds the fault in a health check, and so begins a repair. Of several faults, the one with the lowest rank is reported
   * as the cause. A row without it only takes part in a repair that has another cause.
   */
  readonly detect?: {
    readonly rank: number;
    readonly find: (cluster: Cluster) => Finding | undefined;
    /** etcd refuses writes if this fault is urgent. The repair is then urgent, whichever cause is reported. */
    readonly stopsWrites?: true;
  };
  /** Its next step or wait. Undefined if it has nothing to do. */
  readonly plan: (cluster: Cluster, context: MembershipContext) => Decision<RepairStep> | undefined;
  /** When the tenant has to be checked again for this fault, because no event or report would announce it. */
  readonly recheckAt?: (checked: Checked) => Date | undefined;
}

const because = (reason: string | undefined, urgency?: Finding['urgency']): Finding | undefined =>
  reason === undefined ? undefined : { reason, ...(urgency && { urgency }) };

/** In the order of their plans. A reconcile follows the first that has something to do. If none has, the repair ends. */
export const repairs: Readonly<Record<string, Repair>> = {
  // 1. Finish what earlier steps have left.
  unneededWorker: { plan: endUnneededWork },
  sealedMembers: {
    detect: { rank: 1, find: findSealed },
    plan: (c) => unseal(c.tenant, c.observation, c.now),
  },
  unstartedSeed: { plan: startSeed },
  unrecordedPromotion: { plan: (c) => recordPromoted(c.tenant, c.view) },

  // 2. Get clients served again. The quick remedies come first, because a recovery may have to wait.
  dnsRecords: {
    detect: { rank: 7, find: (c) => because(whyRecordsChange(c.tenant, c.observation, c.now, c.view)) },
    plan: (c) => repairRecords(c.tenant, c.observation, c.view),
  },
  slowMember: {
    detect: { rank: 6, find: (c) => because(whyMitigate(c.tenant, c.observation, c.now, c.view)) },
    plan: (c) => mitigateSlowness(c.tenant, c.observation, c.now, c.view),
    recheckAt: slownessRecheck,
  },
  // With a quorum, the task that replaces a stopped member starts right away.
  stoppedTask: { plan: (c) => launchAhead(c.tenant, c.observation, c.now, c.view, c.zones) },
  lostQuorum: {
    detect: { rank: 2, find: findLostQuorum },
    plan: (c, context) => planRecovery(c.tenant, c.observation, c.now, c.view, context),
    recheckAt: silenceRecheck,
  },

  // 3. Get back to the full number of healthy voters. None can be added before the first two rows are settled.
  changedMemberList: {
    detect: { rank: 5, find: (c) => because(c.view.changed) },
    plan: (c) => undoChanges(c.tenant, c.observation, c.view),
  },
  corruptAlarmOrDispute: {
    detect: { rank: 8, find: (c) => findDispute(c) ?? findLeftFence(c), stopsWrites: true },
    plan: (c) => resolveDispute(c.tenant, c.observation, c.now, c.view),
  },
  failedMember: {
    detect: { rank: 3, find: findFailedMember },
    plan: (c, context) => repairMembers(c.tenant, c.observation, c.now, c.view, context),
    recheckAt: failureRecheck,
  },
  // The row above adds the voters that are missing.
  numberOfVoters: { detect: { rank: 10, find: findMiscount }, plan: finishSurge },

  // 4. Maintain a cluster whose members are all healthy.
  forcedMove: { plan: (c) => (mustMoveFirst(c) ? replaceOnRequest(c) : undefined) },
  space: {
    detect: { rank: 9, find: findShortSpace, stopsWrites: true },
    plan: (c) => planSpaceReclaim(c.tenant, c.observation, c.now, c.view),
  },
  move: {
    detect: { rank: 12, find: (c) => plannedMove(c.tenant, c.observation, c.now, c.view, c.zones) },
    plan: replaceOnRequest,
  },
  unownedTasks: { detect: { rank: 11, find: findUnownedTasks }, plan: stopUnowned },
  memberOutOfService: { plan: (c) => awaitMitigation(c.tenant, c.observation, c.now) },
  unevenSpread: { plan: rebalance },

  // 5. Before the repair ends, clients must be able to find the cluster, and new members must have the right data.
  unresolvedName: {
    detect: { rank: 4, find: (c) => because(whyUnresolved(c.tenant, c.now), 'urgent') },
    plan: (c) => waitForDns(c.tenant, c.observation) ?? waitForName(c.tenant, c.now),
  },
  uncomparedMembers: { plan: (c) => decideComparison(c.tenant, c.observation, c.now, c.view) },
};
