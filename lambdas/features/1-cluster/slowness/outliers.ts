// Finds the members that are slow through a fault of their own, by comparing their latency probes with those of their
// peers. Each nanny times a linearizable read, the disk's syncs and a request that needs only the processor, once a second.
// A probe is late if it exceeds its threshold (contracts/wire/probes.ts).

import { isLateNow, isSlow, isSlowIn, type ProbeKind } from '../../../../contracts/wire/probes.ts';
import { isServing } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { isDelayedByLease } from '../quorum/stall.ts';
import {
  figuresOf,
  isBusy,
  isLateRecently,
  lateSecondsIn,
  type Probed,
  probedVoters,
  type Span,
  spans,
} from './probed.ts';

/** A voter that is clearly worse than at least half of all voters. So one of three can be an outlier, or two of five. */
export interface Outlier {
  readonly member: string;
  readonly cause: keyof typeof causeTexts | 'client-port';
  /** A clause with the member, the cause and the latencies. */
  readonly description: string;
  /** Its own work may explain the delay. */
  readonly isBusy: boolean;
  /** It has stood out in the last ten seconds, and not only earlier in the last minute. */
  readonly isCurrent: boolean;
  /** It is current, and has lasted longer than a single stall would. */
  readonly isLasting: boolean;
  /** The newest probe still shows the fault. */
  readonly isLateNow: boolean;
}

const causeTexts = {
  disk: 'its disk is slow',
  processor: 'its etcd gets too little processor time',
  network: 'its network connection to the other members is slow',
  'cut-off': 'its network connection to the leader is cut',
  unknown: 'its reads time out, because its network is failing or its disk or process hangs',
};

/** An outlier takes at least this many times as long as the voters that it is compared with. */
const outlierFactor = 4;
/** Probes that were late for less than this within a minute may be those of one stall, or of one burst of requests. */
const stallSeconds = 15;
const probeKinds = ['disk', 'read', 'processor'] as const;

/** Whether a member's probe was late, and took `factor` times as long as that of enough peers. */
type Exceeds = (span: Span, kind: ProbeKind, factor?: number) => boolean;

export function outliersOf(tenant: TenantRecord, observation: Observation): Outlier[] {
  const all = probedVoters(tenant, observation);
  const peersNeeded = membersIn(tenant, 'voting').length / 2;
  return all.flatMap((member) => {
    // A peer without probes is not known to be any better.
    const peers = all.filter((peer) => peer !== member && isServing(peer.status));
    const exceeds: Exceeds = (span, kind, factor = outlierFactor) => {
      const own = member.probes[span][kind];
      const isBetter = ({ probes }: Probed): boolean =>
        probes[span][kind].seconds > 0 && factor * probes[span][kind].meanMs <= own.meanMs;
      return own.lateSeconds > 0 && peers.filter(isBetter).length >= peersNeeded;
    };
    const outlier = slowOutlier(member, all, exceeds) ?? blockedPort(member, all);
    return outlier ? { ...outlier, isBusy: outlier.isBusy || isDelayedByLease(tenant, member.status) } : [];
  });
}

function slowOutlier(member: Probed, all: readonly Probed[], exceeds: Exceeds): Outlier | undefined {
  const { name, probes } = member;
  const span = spans.find(
    (each) =>
      isSlowIn(probes[each]) && probeKinds.some((kind) => isSlow(probes[each][kind]) && exceeds(each, kind)),
  );
  if (span === undefined) return undefined;
  const cause = causeOf(span, member, exceeds);
  const figures = figuresOf(span, cause === 'disk' ? 'disk' : 'read', member, all);
  const isCurrent = isLateRecently(member) && probeKinds.some((kind) => exceeds('recent', kind));
  const isMoreThanStall = cause === 'cut-off' || lateSecondsIn(probes.minute) >= stallSeconds;
  return {
    member: name,
    cause,
    description: `${name}: ${causeTexts[cause]} (${figures})`,
    isBusy: isBusy(span, member, all),
    isCurrent,
    isLasting: isCurrent && isMoreThanStall,
    isLateNow: isLateNow(probes.recent),
  };
}

function causeOf(span: Span, member: Probed, exceeds: Exceeds): keyof typeof causeTexts {
  const own = member.probes[span];
  // A probe explains the slowness if it was late for a quarter of the time, and took twice as long as on the peers.
  const explains = (kind: ProbeKind): boolean =>
    own[kind].lateSeconds >= own[kind].seconds / 4 && exceeds(span, kind, 2);
  // A slow disk and a lack of processor time can each delay both probes. But a process that lacks processor time still
  // has some fast syncs, so the disk is blamed first only if nearly all syncs were late.
  if (explains('disk') && own.disk.lateSeconds >= 0.9 * own.disk.seconds) return 'disk';
  if (explains('processor')) return 'processor';
  if (explains('disk')) return 'disk';
  const { self, probes } = member.status;
  if (probes === undefined || self === undefined) return 'unknown';
  // A member that is cut off loses its leader. One whose sync hangs notices nothing, and its reads never end.
  if (self.leader === '0') return 'cut-off';
  return own.read.meanMs < 1_000 ? 'network' : 'unknown';
}

/**
 * A member whose client port no peer reaches. Its own probes must have passed for some seconds, because its peers may not
 * have noticed yet that it has just started or returned.
 */
function blockedPort(member: Probed, all: readonly Probed[]): Outlier | undefined {
  const { name, status, probes, isPortBlocked } = member;
  const passesProbes = isServing(status) && probes.recent.read.seconds >= 5 && !isLateRecently(member);
  if (!isPortBlocked || !passesProbes) return undefined;
  return {
    member: name,
    cause: 'client-port',
    description: `${name}: no other member reaches its client port`,
    isBusy: isBusy('recent', member, all),
    isCurrent: true,
    isLasting: true,
    isLateNow: true,
  };
}
