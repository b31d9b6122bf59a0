import { teamOf } from '../../../model/team.ts';
import type { AlarmSettings } from './alarms.ts';

/**
 * CloudWatch refuses an alarm whose topic is in another Region (cds-snc/notification-terraform#128). Such a team topic is
 * left out, so that its tenants still have alarms.
 */
export const isInRegion = (topicArn: string, region: string | undefined): boolean =>
  topicArn.split(':')[3] === region;

/** The topics that an alarm of this tenant notifies. A team's topic gets all alerts of the team's tenants. */
export function topicsOf(
  { topicArn, criticalTopicArn, teams }: Pick<AlarmSettings, 'topicArn' | 'criticalTopicArn' | 'teams'>,
  tenantId: string,
  isCritical = false,
): string[] {
  const topics = new Set([topicArn]);
  if (isCritical && criticalTopicArn) topics.add(criticalTopicArn);
  const ofTeam = teamOf(teams, tenantId)?.alertTopicArn;
  if (ofTeam && isInRegion(ofTeam, topicArn.split(':')[3])) topics.add(ofTeam);
  return [...topics];
}
