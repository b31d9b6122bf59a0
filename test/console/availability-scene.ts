import { availabilityOf } from '../../lambdas/features/5-oversight/availability/report.ts';

/** The report of a tenant that was created 90 days ago and has had an eventful month, or a quiet one. */
export function availabilityReport(tenantId: string, since: string | null, isQuiet = false) {
  const now = new Date();
  const ago = (days: number, seconds = 0) =>
    new Date(now.getTime() - days * 86_400_000 + seconds * 1000).toISOString();
  const up = (at: string) => ({ at, ready: { status: 'True', reason: 'QuorumServes' } });
  const down = (at: string, reason: string, more = {}) => ({
    at,
    ready: { status: 'False', reason },
    message: reason,
    ...more,
  });
  const incidents = [
    ...[
      down(ago(25.4), 'QuorumLost', { discarded: { extent: 'unknown', revisions: 3 } }),
      up(ago(25.4, 184)),
    ],
    down(ago(18.9), 'Hibernated'),
    { at: ago(12.2), unobservedSince: ago(12.7) },
    ...[
      down(ago(8.3), 'AlarmRaised', { message: 'Writes are blocked by the etcd alarm NOSPACE.' }),
      up(ago(8.3, 41)),
    ],
    ...[
      down(ago(2.6), 'Stopped', { during: 'restore', discarded: { extent: 'known', revisions: 1204 } }),
      up(ago(2.6, 11)),
    ],
  ];
  const history = [
    ...Array.from({ length: 90 }, (_, n) => up(ago(n + 1))),
    ...(isQuiet ? [] : incidents),
  ].sort((a, b) => a.at.localeCompare(b.at));
  const tenant = {
    tenantId,
    createdAt: ago(90),
    status: { phase: 'available', conditions: [] },
    incarnation: { state: 'formed' },
  };
  return availabilityOf(
    tenant as never,
    history as never,
    { sinceMs: Date.parse(since ?? ago(30)), untilMs: now.getTime(), most: 200 },
    now,
  );
}
