import { disputeOf } from '../../lambdas/model/record/consistency.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import { controlPlane } from '../fakes/sim/network.ts';
import type { Raft } from '../fakes/sim/raft.ts';
import type { SimMember } from '../fakes/sim/sim-member.ts';
import type { Complain, JudgeWorld } from './judge-world.ts';

// The times that docs/development/consistency.md states. They are repeated here, so that the product cannot move them.
/** From the confirmation until the client port is closed. */
const allowanceMs = 30_000;
/** A difference that has been seen twice is confirmed at this age of the dispute, even if hashes are still missing. */
const overdueMs = 10 * 60_000;
/** After a fault of the control plane, the lease has to expire and the sweep has to come round. */
const nextRunMs = 3 * 60_000;

/**
 * No member answers a client's read once its data is confirmed to be suspect. The allowance runs only while the control
 * plane can run and reach the member. A member that has begun its quarantine gets none, whatever happens afterwards.
 */
export class SuspectReads {
  readonly #world: JudgeWorld;
  readonly #complain: Complain;
  /** By when each suspect member has to refuse clients, ms. */
  readonly #deadlines = new Map<SimMember, number>();
  readonly #quarantined = new Set<SimMember>();
  #canActAt = 0;

  constructor(world: JudgeWorld, complain: Complain) {
    this.#world = world;
    this.#complain = complain;
  }

  /** Call this every few seconds. */
  check(raft: Raft | undefined): void {
    const { nodes, record, isControlPlaneFaulty } = this.#world;
    const [tenant, now] = [record(), this.#world.now().getTime()];
    if (isControlPlaneFaulty()) this.#canActAt = now + nextRunMs;
    for (const node of nodes().all()) {
      if (tenant && raft && node.raft === raft && isSuspect(tenant, node, now)) this.#checkSuspect(node, now);
      else {
        this.#deadlines.delete(node);
        this.#quarantined.delete(node);
      }
    }
  }

  #checkSuspect(node: SimMember, now: number): void {
    const { disk, task, quarantined } = node;
    if (quarantined) this.#quarantined.add(node);
    const isReached = this.#world.network.opens(controlPlane, task);
    if (!this.#deadlines.has(node) || !isReached) this.#deadlines.set(node, now + allowanceMs);
    const isLate = this.#quarantined.has(node) || now > Math.max(this.#deadlines.get(node)!, this.#canActAt);
    // A serializable read needs no leader, and no alarm refuses it.
    if (isLate && disk!.answers && !disk!.gated)
      this.#complain(`${task.memberName} answers reads, although its data is suspect`);
  }

  /** Before a member's quarantine begins. One observation must not cost its clients their reads. */
  quarantining({ task, raft }: SimMember): void {
    const dispute = disputeOf(this.#world.record() ?? {});
    if (dispute?.incarnation !== raft!.incarnation) return;
    if (!dispute.lastSplit && !dispute.trusted && !dispute.backup)
      this.#complain(`${task.memberName} refuses clients after one observation`);
  }
}

function isSuspect(tenant: TenantRecord, { task: { memberName }, raft }: SimMember, now: number): boolean {
  const dispute = disputeOf(tenant);
  const current = raft!.incarnation;
  const isMember = ['voting', 'learner'].includes(tenant.members[memberName]?.state ?? '');
  if (!dispute || !isMember || tenant.incarnation.number !== current) return false;
  const { trusted, confirmedAt, incarnation, since, lastSplit = {} } = dispute;
  if (trusted) return !trusted.members.includes(memberName) && current <= (trusted.carriedFrom ?? current);
  const isOverdue = new Set(Object.values(lastSplit)).size > 1 && now - Date.parse(since) > overdueMs;
  return confirmedAt !== undefined || isOverdue || incarnation !== current;
}
