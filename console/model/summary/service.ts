import { readinessOf } from '../../../client/text/readiness.ts';
import { plural } from '../time.ts';
import type { TenantDocument } from '../types.ts';

/** The answer to "Does it serve?" */
export interface Service {
  /** `stopped` is intended, and `down` is an outage. */
  readonly state: 'serving' | 'at-risk' | 'down' | 'stopped' | 'unknown';
  readonly title: string;
  readonly text: string;
  /** When the tenant stopped serving. */
  readonly since?: string | undefined;
}

const stopped = (title: string, text: string, since?: string): Service => ({
  state: 'stopped',
  title,
  text,
  since,
});

export function serviceOf(tenant: TenantDocument): Service {
  const { status, reason, message } = readinessOf(tenant);
  const since = tenant.conditions.find(({ type }) => type === 'Ready')?.since;
  const activity = tenant.activity;
  if (activity === 'deleting') return stopped('No longer', 'The tenant is being deleted.');
  if (activity === 'failed') return { state: 'down', title: 'No', text: 'The tenant has no cluster.' };
  if (tenant.departure) return stopped('No, moved', message, since);
  if (activity === 'hibernated')
    return stopped(
      'No, hibernated',
      'No members are running. The data is in a snapshot.',
      tenant.hibernated?.since,
    );
  if (activity === 'migrating')
    return reason === 'SourceFenced'
      ? { state: 'down', title: 'No', text: 'Clients may be unable to write until the cutover ends.' }
      : stopped('Not yet', 'Clients still use the source.');
  if (status === 'True') return toleranceOf(tenant);
  if (activity === 'creating' || (activity === 'replacing' && tenant.operation?.kind === 'wake'))
    return stopped('Not yet', 'Clients can connect when the cluster has formed and its DNS name resolves.');
  if (status === 'Unknown') return { state: 'unknown', title: 'Unknown', text: message };
  const isPlanned = activity === 'replacing' || (activity === 'preparing' && reason === 'NameUnresolved');
  return isPlanned
    ? stopped('No, as planned', message, since)
    : { state: 'down', title: 'No', text: message, since };
}

function toleranceOf({ members, spec }: TenantDocument): Service {
  const voters = members.filter(({ role }) => role === 'voting');
  const spare = voters.filter(({ healthy }) => healthy).length - (Math.floor(voters.length / 2) + 1);
  const yes = (text: string): Service => ({
    state: 'serving',
    title: 'Yes',
    text: `Accepting writes. ${text}`,
  });
  if (spare > 0) return yes(`The cluster can tolerate ${plural(spare, 'member failure')}.`);
  if (spec.members === 1)
    return yes('With a single member, any failure causes an outage until it is repaired.');
  return {
    ...yes('One more member failure would cause an outage.'),
    state: 'at-risk',
    title: 'Yes, at risk',
  };
}
