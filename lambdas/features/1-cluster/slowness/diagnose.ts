// Explains why a cluster is slow, from the latency probes that each member's nanny takes: a read, the disk's syncs, and a
// request that needs only the processor. The kind of diagnosis decides whether acting on a member can help.

import { isLateNow, isSlow, isSlowIn } from '../../../../contracts/wire/probes.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn, namesOf } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { type Outlier, outliersOf } from './outliers.ts';
import { figuresOf, isBusy, isLateRecently, type Probed, probedVoters, type Span, spans } from './probed.ts';

export interface Diagnosis {
  /**
   * `outlier`: a minority is clearly worse than the other members. `leader`: all followers wait, and nothing on their side
   * explains it. `overload`: anything else, which no change of members would cure.
   */
  readonly kind: 'outlier' | 'leader' | 'overload';
  /** A clause with the members, the cause and the latencies. */
  readonly description: string;
  /** Clients feel it now, and not only earlier in the last minute. */
  readonly isCurrent: boolean;
}

/** Compares the probes of all voters. @returns undefined if none is slow */
export function diagnose(tenant: TenantRecord, observation: Observation): Diagnosis | undefined {
  const members = probedVoters(tenant, observation);
  // A member that is slow because it is busy counts as overload: its clients would slow down the next member too.
  const outliers = outliersOf(tenant, observation).filter((outlier) => !outlier.isBusy);
  // The shortest window in which a member is slow: the last ten seconds (`recent`), or else the last minute.
  const span = spans.find((each) => members.some(({ probes }) => isSlowIn(probes[each])));
  // An earlier outlier does not explain why other members are slow now.
  const explaining = span === 'recent' ? outliers.filter(({ isCurrent }) => isCurrent) : outliers;
  if (explaining.length > 0) return ofOutliers(explaining);
  return span && withoutOutlier(span, members, membersIn(tenant, 'voting').length);
}

const ofOutliers = (outliers: readonly Outlier[]): Diagnosis => ({
  kind: 'outlier',
  description: outliers.map(({ description }) => description).join('; '),
  isCurrent: outliers.some(({ isCurrent }) => isCurrent),
});

function withoutOutlier(span: Span, members: readonly Probed[], voters: number): Diagnosis {
  const slow = members.filter(({ probes }) => isSlowIn(probes[span]));
  const diagnosis = (
    kind: Diagnosis['kind'],
    first: Probed,
    probe: 'read' | 'disk',
    text: string,
  ): Diagnosis => ({
    kind,
    description: `${text} (${figuresOf(span, probe, first, members)})`,
    isCurrent: slow.some(isLateRecently),
  });
  const who = `${namesOf(slow)} ${slow.length === 1 ? 'is' : 'are'} slow`;
  const busy = members.filter((member) => isBusy(span, member, members));
  if (busy.length > 0)
    return diagnosis('overload', slow[0]!, 'read', `${who}, and the CPU use of ${namesOf(busy)} is high`);
  const slowDisks = slow.filter(({ probes }) => isSlow(probes[span].disk));
  if (slowDisks.length > 0)
    return diagnosis('overload', slowDisks[0]!, 'disk', `Disk syncs are slow on ${namesOf(slowDisks)}`);
  // The leader is suspected only if all voters have probes and at least two followers wait. A single one may be slow
  // itself.
  const leader = members.length === voters && voters > 2 ? suspectedLeader(span, members) : undefined;
  if (leader === undefined) return diagnosis('overload', slow[0]!, 'read', who);
  const found = diagnosis('leader', leader, 'read', `${leader.name}: all members wait for this leader`);
  // Just after an outage, the reads of all members have been late too. So the newest probe must still be late.
  return { ...found, isCurrent: found.isCurrent && slow.some(({ probes }) => isLateNow(probes.recent)) };
}

/**
 * The leader, if the reads of all followers are slow. Its own probes would not show that its network is slow. A
 * follower's read must take twice as long as its processor probe, because on a busy host both are equally slow.
 */
function suspectedLeader(span: Span, members: readonly Probed[]): Probed | undefined {
  const leader = members.find(({ status: { self } }) => self !== undefined && self.leader === self.etcdId);
  const waits = ({ probes }: Probed): boolean =>
    isSlow(probes[span].read) && probes[span].read.meanMs >= 2 * probes[span].processor.meanMs;
  return members.every((member) => member === leader || waits(member)) ? leader : undefined;
}
