import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import type { Observation } from '../../../observe/observation.ts';
import { isServing, statusOf } from '../../membership/plan/index.ts';
import { isClientPortBlocked } from '../../quorum/avoided.ts';

/** etcd recommends less than 10 ms. At ten times that, the member slows down every write that waits for it. */
const slowFsyncMs = 100;
/** Entries that are committed but not applied. Reads from this member are that far out of date. */
const lagging = 5_000;
/**
 * A peer counts as normal below half of the threshold. Otherwise the load or the storage in general is the cause, and
 * replacing the member does not help.
 */
const fineShare = 0.5;
/** A member has to be slow for this long before it is replaced. */
export const grayMs = 120_000;

/** Judged by the member's own metrics only; `slowMembers` compares them with its peers'. */
export const isSlow = (latency: NannyStatus['latency']): boolean =>
  latency !== undefined && ((latency.fsyncP99Ms ?? 0) > slowFsyncMs || latency.applyLag > lagging);

/** Voters that serve, but so slowly or to so few clients that they should be replaced, with the reason. */
export function slowMembers(tenant: TenantRecord, observation: Observation): Record<string, string> {
  const voters = membersIn(tenant, 'voting').flatMap((member) => {
    const { name } = member;
    const status = statusOf(name, tenant, observation);
    return isServing(status) && status?.latency ? [{ name, member, ...status.latency }] : [];
  });
  const slow: Record<string, string> = {};
  if (voters.length < 2) return slow;
  for (const voter of voters) {
    const peers = voters.filter((other) => other !== voter);
    const { fsyncP99Ms, applyLag } = voter;
    if (isClientPortBlocked(tenant, voter.member, observation)) {
      slow[voter.name] = 'no other member reaches its client port';
    } else if (
      fsyncP99Ms !== undefined &&
      fsyncP99Ms > slowFsyncMs &&
      peers.every((peer) => (peer.fsyncP99Ms ?? 0) <= slowFsyncMs * fineShare)
    ) {
      slow[voter.name] = `its fsync latency is ${Math.round(fsyncP99Ms)} ms (p99) while its peers are normal`;
    } else if (applyLag > lagging && peers.every((peer) => peer.applyLag <= lagging * fineShare)) {
      slow[voter.name] = `it lags ${applyLag} entries behind in applying while its peers do not`;
    }
  }
  return slow;
}
