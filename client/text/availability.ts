import { plural } from '../../contracts/api/amounts.ts';
import { shareRange, type Times } from '../../contracts/api/monitoring/share-range.ts';
import type { Answer } from '../api/request.ts';
import { shortTime } from './spans.ts';

type Report = Answer<'Availability'>;
type Outage = Report['outages'][number];

export const precisionNote =
  'Outages are dated when the control plane saw them: normally within 15 seconds, at worst after 5 minutes. ' +
  'Shorter interruptions, such as leader elections, may be missing. Unknown time makes the share a range.';

/** Rounds down, so that a period with an outage never reads 100%. */
export const readyShareText = (share: number | null): string =>
  share === null
    ? '-'
    : share === 1
      ? '100%'
      : `${Math.min(Math.floor(share * 1e5 + 1e-6) / 1e3, 99.999).toFixed(3)}%`;

export function shareRangeText(seconds: Times): string {
  const { least = null, most = null } = shareRange(seconds) ?? {};
  return [...new Set([least, most].map(readyShareText))].join(' to ');
}

export const reportTitle = ({ tenantId, deletedAt }: Pick<Report, 'tenantId' | 'deletedAt'>): string =>
  deletedAt === undefined ? tenantId : `${tenantId} (deleted)`;

export const lengthText = (seconds: number): string => (seconds === 0 ? 'none' : shortTime(seconds * 1000));

const causes: Readonly<Record<string, string>> = {
  QuorumLost: 'Quorum lost',
  Stalled: 'Stalled by writes',
  DataDiffers: "Members' data differs",
  NameUnresolved: 'DNS name unresolved',
  Starting: 'Cluster starting',
  Hibernated: 'Wake overdue',
};

/** The message of such an outage has etcd's names for the alarms. */
function alarmCause(message: string): string {
  if (message.includes('CORRUPT')) return 'Alarm CORRUPT';
  return message.includes('NOSPACE') ? 'Database full' : 'etcd alarm';
}

export function outageCause({ isPlanned, reason, message }: Outage): string {
  if (isPlanned) return 'Stopped on request';
  return reason === 'AlarmRaised' ? alarmCause(message) : (causes[reason] ?? reason);
}

export function outageLoss({ discarded, isOngoing }: Outage): string {
  const revisions = discarded.reduce((sum, each) => sum + each.revisions, 0);
  const isExact = discarded.every(({ extent }) => extent !== 'unknown');
  if (revisions > 0) return `${isExact ? '' : 'at least '}${plural(revisions, 'revision')}`;
  if (!isExact) return 'unknown';
  return isOngoing ? 'none so far' : 'none';
}

/** The totals of several tenants, in which each counts by its time. */
export function fleetTotals(
  reports: readonly Report[],
): Pick<Report, 'readyShare' | 'readyShareRange' | 'degradedSeconds' | 'seconds' | 'outageCount'> {
  const sum = (state: keyof Report['seconds']) =>
    reports.reduce((all, { seconds }) => all + seconds[state], 0);
  const [ready, down] = [sum('ready'), sum('down')];
  return {
    readyShare: ready + down === 0 ? null : ready / (ready + down),
    readyShareRange: shareRange({ ready, down, unknown: sum('unknown') }),
    degradedSeconds: reports.reduce((all, { degradedSeconds }) => all + degradedSeconds, 0),
    seconds: { ready, down, unknown: sum('unknown'), excluded: sum('excluded') },
    outageCount: reports.reduce((all, { outageCount }) => all + outageCount, 0),
  };
}

export const leastAvailableFirst = (a: Report, b: Report): number =>
  (a.readyShareRange?.least ?? 2) - (b.readyShareRange?.least ?? 2);
