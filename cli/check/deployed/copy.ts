import {
  copyDrillsSchema,
  copyLagLimitSeconds,
  drillsKey,
  heartbeatKey,
  heartbeatSchema,
  isUnverified,
} from '../../../lambdas/features/backup/copy.ts';
import { shortTime } from '../../../lambdas/text/spans.ts';
import { plural } from '../../format.ts';
import { type Outcome, ok, problem, warning } from '../finding.ts';

/** Judges the copy of the backups by its heartbeat and by the results of its drills. */
export async function checkCopy(
  where: string,
  read: (key: string) => Promise<string | undefined>,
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
  const verified = drills.filter(([, { state }]) => state === 'verified').length;
  return ok(`${where}, at most ${shortTime(lagMs)} behind, ${plural(verified, 'tenant')} verified there`);
}
