// Decides during a health check whether a tenant needs a repair, and when it is checked again ahead of its regular check.

import type { Observation } from '../../../../engine/observe/observation.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { quorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { streamLateAt } from '../../../2-records/backup/plan/stream-progress.ts';
import type { Finding } from '../../../3-maintenance/repair/finding.ts';
import type { Cluster } from './cluster.ts';
import { type Checked, earliestAfter } from './recheck.ts';
import { repairs } from './repairs.ts';

const detectors = Object.values(repairs)
  .flatMap(({ detect }) => detect ?? [])
  .sort((a, b) => a.rank - b.rank);

/**
 * The fault of a formed cluster that is reported as the cause of its repair. An `urgent` repair starts at once. One without
 * an urgency waits for its turn, and `planned` work starts only while no repair waits.
 */
export function detect(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  zones: readonly string[],
): Finding | undefined {
  if (tenant.incarnation.state !== 'formed') return undefined;
  const cluster = { tenant, observation, now, zones, view: quorumView(tenant, observation, now) };
  let planned: Finding | undefined;
  for (const { find } of detectors) {
    const finding = find(cluster);
    // Planned work comes last. Of two kinds, the higher rank wins: a member that is replaced needs no defragmentation.
    if (finding?.urgency === 'planned') planned = finding;
    else if (finding !== undefined)
      return isUrgent(finding, cluster) ? { ...finding, urgency: 'urgent' } : finding;
  }
  return planned;
}

const isUrgent = ({ urgency }: Finding, cluster: Cluster): boolean =>
  urgency === 'urgent' ||
  detectors.some(({ find, stopsWrites }) => stopsWrites && find(cluster)?.urgency === 'urgent');

export const nextRecheckAt = (checked: Checked): Date | undefined =>
  earliestAfter(checked.now, [
    ...Object.values(repairs).map(({ recheckAt }) => recheckAt?.(checked)),
    // If the change stream hangs, a check comes as soon as that counts as late.
    streamLateAt(checked.observed),
  ]);
