// Helpers for comparing the voters' latency probes. Each nanny times a read and its disk's syncs once a second, and
// reports for how many seconds of a window they were *late*, that is, above a threshold (contracts/wire/probes.ts).

import { sizeClasses } from '../../../../contracts/spec/sizes.ts';
import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { isSlow, type ProbeResults, type ProbeWindow } from '../../../../contracts/wire/probes.ts';
import { statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { isClientPortBlocked } from '../quorum/avoided.ts';

/** A voter whose probes can be compared with those of the others. */
export interface Probed {
  readonly name: string;
  readonly status: NannyStatus;
  readonly probes: ProbeResults;
  readonly cores: number;
  readonly isPortBlocked: boolean;
}

/** The window over which probes are summed up: `recent` is the last ten seconds. */
export type Span = keyof ProbeResults;
export const spans: readonly Span[] = ['recent', 'minute'];

export const probedVoters = (tenant: TenantRecord, observation: Observation): Probed[] =>
  membersIn(tenant, 'voting').flatMap((voter) => {
    const status = statusOf(voter.name, tenant, observation);
    const probes = status?.probes;
    if (!status || !probes || status.maintenance || !['ready', 'not-ready'].includes(status.etcd.state))
      return [];
    const cores = sizeClasses[voter.made?.size ?? tenant.spec.size].cpu / 1024;
    return {
      name: voter.name,
      status,
      probes,
      cores,
      isPortBlocked: isClientPortBlocked(tenant, voter, observation),
    };
  });

export const lateSecondsIn = ({ read, disk }: ProbeWindow): number =>
  Math.max(read.lateSeconds, disk.lateSeconds);

export const isLateRecently = ({ probes }: Probed): boolean => lateSecondsIn(probes.recent) >= 2;

const moderateDelayMs = 500;
/** A member is busy above this share of its CPU. */
const nearLimitShare = 0.7;
/**
 * A member that uses twice as much CPU as the least busy one is already busy above this share of its CPU, or of one core
 * if it has more.
 */
const noticeableShare = 0.35;

/**
 * Whether the member's own work explains its slowness. Its clients would then slow down the next member too. The nanny's
 * work, such as a snapshot, explains only a moderate delay, unless it brings the task near the limit that etcd shares.
 */
export function isBusy(span: Span, member: Probed, all: readonly Probed[]): boolean {
  const window = member.probes[span];
  const isModerate = Math.max(window.read.meanMs, window.disk.meanMs) < moderateDelayMs;
  const coresOf = ({ probes }: Probed): number =>
    probes[span].etcdCores + (isModerate ? probes[span].nannyCores : 0);
  const baselineCores = Math.min(...all.map(coresOf));
  // An average hides bursts: a quarter of a core for a minute can be a whole core during the 15 s in which reads were late.
  const lateShare = isSlow(window.read) ? window.read.lateSeconds / window.read.seconds : 1;
  const coresWhileLate = baselineCores + (coresOf(member) - baselineCores) / lateShare;
  const taskCores = window.etcdCores + window.nannyCores;
  const isNearLimit = Math.max(coresWhileLate, taskCores) >= nearLimitShare * member.cores;
  const standsOut =
    coresWhileLate >= Math.max(noticeableShare * Math.min(1, member.cores), 2 * baselineCores);
  return isNearLimit || standsOut;
}

/** Such as "a sync takes 150 ms on m1, 3 ms on m2, 2 ms on m3". */
export function figuresOf(span: Span, kind: 'read' | 'disk', first: Probed, all: readonly Probed[]): string {
  const times = [first, ...all.filter((member) => member !== first)].map(
    ({ name, probes }) => `${Math.max(1, Math.round(probes[span][kind].meanMs))} ms on ${name}`,
  );
  return `a ${kind === 'disk' ? 'sync' : 'read'} takes ${times.join(', ')}`;
}
