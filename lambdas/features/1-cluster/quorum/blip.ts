// A blip is a failure of a member that ends by itself within seconds.

import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import type { Voter } from './quorum-view.ts';

/** A member is taken out of DNS only after this long, because a restart of etcd takes less time than DNS needs. */
export const blipMs = 5_000;

export function isUnhealthyBeyondBlip({ seen }: Voter, now: Date): boolean {
  const since = seen?.unhealthySince;
  return since !== undefined && now.getTime() - Date.parse(since) >= blipMs;
}

/**
 * Whether a running etcd has only just begun to fail its readiness check. A transfer of leadership can fail the check's
 * linearizable read (`ErrLeaderChanged` in `requestCurrentIndex`, etcd's server/etcdserver/v3_server.go).
 *
 * During an operation only the nanny's report puts the failure on record, and that report may not arrive. The nanny's
 * probes, which count each failed check as a late read, therefore limit the time too.
 */
export function isBrieflyUnready(voter: Voter, status: NannyStatus | undefined, now: Date): boolean {
  if (status?.etcd.state !== 'not-ready' || status.probes === undefined) return false;
  return status.probes.recent.read.lateSeconds * 1_000 < blipMs && !isUnhealthyBeyondBlip(voter, now);
}
