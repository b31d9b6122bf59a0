import type { TenantDocument } from '../../../client/api/documents.ts';
import { shortTime } from '../../../client/text/spans.ts';
import { listed } from '../../../contracts/api/amounts.ts';
import {
  copyDrillsSchema,
  copyLagLimitSeconds,
  drillsKey,
  heartbeatKey,
  heartbeatSchema,
  isUnverified,
} from '../../../contracts/api/backups/copy.ts';
import { plural } from '../../output/format.ts';
import { type Outcome, ok, problem, warning } from '../finding.ts';

/** Judges the copy of the backups by its heartbeat and by the results of its drills. */
export async function checkCopy(
  where: string,
  read: (key: string) => Promise<string | undefined>,
  tenants: readonly Pick<TenantDocument, 'tenantId' | 'createdAt'>[],
  now: Date,
): Promise<Outcome> {
  const [heartbeat, results] = await Promise.all([read(heartbeatKey), read(drillsKey)]);
  const remedy = 'Follow docs/runbooks/copy-lag.md.';
  if (heartbeat === undefined) {
    return warning(
      `no heartbeat has reached ${where} yet`,
      `That is normal for some minutes after the deploy. Otherwise: ${remedy}`,
    );
  }
  const lagMs = Math.max(0, now.getTime() - Date.parse(heartbeatSchema.parse(JSON.parse(heartbeat)).at));
  if (lagMs > copyLagLimitSeconds * 1000) return problem(`${where} is ${shortTime(lagMs)} behind`, remedy);

  const drills = Object.entries(copyDrillsSchema.parse(JSON.parse(results ?? '{}')));
  const [failed, ...more] = drills.filter(([, drill]) => isUnverified(drill, now));
  if (failed !== undefined) {
    const [tenantId, { at, message }] = failed;
    const others = more.length > 0 ? ` and ${plural(more.length, 'other tenant')}` : '';
    return problem(
      `the copy of ${tenantId}${others} is not verified (last drill at ${at}: ${message})`,
      'Follow docs/runbooks/copy-unverified.md.',
    );
  }
  const byName = new Map(drills);
  // An earlier drill was of a deleted tenant of the same name.
  const open = tenants.flatMap(({ tenantId, createdAt }) => {
    const drill = byName.get(tenantId);
    if (drill === undefined || drill.at < createdAt) return `${tenantId} (no drill yet)`;
    return drill.state === 'verified' ? [] : `${tenantId} (${drill.message})`;
  });
  if (open.length > 0) {
    return warning(
      `not known to be restorable from ${where}: ${listed(open)}`,
      'Wait until its backups have been replicated and drilled, or start a drill: docs/guides/disaster-recovery.md#drills.',
    );
  }
  return ok(
    `${where}, at most ${shortTime(lagMs)} behind, ${plural(tenants.length, 'tenant')} verified there`,
  );
}
