import type { TenantDocument } from '../api/documents.ts';
import { shortTime } from './spans.ts';

const departures = {
  held: 'the cutover is open.',
  moved: 'the members are fenced, and no longer repaired.',
  stopping: 'the members are being stopped.',
  stopped: 'the members have stopped. The backups are kept until you delete this tenant.',
  released: 'it was rolled back.',
};

/** The state of a migration. Undefined if the tenant has none, or if it ended well. */
export function migrationText({ migration, departure }: TenantDocument): string | undefined {
  if (departure) return `Migration to "${departure.to.tenantId}": ${departures[departure.state]}`;
  if (!migration) return undefined;
  const { stage, source, attempt, rehearsal, oldTenant, danger } = migration;
  const from = oldTenant ? `"${oldTenant.tenantId}" at ${oldTenant.url}` : `cluster ${source.clusterId}`;
  const failed = attempt?.state === 'failed' ? ` The last ${attempt.kind} failed: ${attempt.problem}.` : '';
  const pause = rehearsal ? ` Writes will pause for about ${shortTime(rehearsal.pauseSeconds * 1_000)}.` : '';
  const work = attempt?.state === 'copying' ? 'copying the source' : 'verifying its copy';
  const states = {
    launching: `members are being launched.${failed}`,
    waiting: `the members wait for the cutover.${failed}${pause}`,
    dormant: 'the members waited too long and were stopped.',
    rehearsing: `a rehearsal is ${work}.`,
    'cutting-over': `the cutover is ${work}. The source accepts no writes.`,
    'rolling-back': `the source may still be fenced.${failed}`,
    committed: `the tenant has taken over at revision ${attempt?.expected?.revision}.`,
    finished: undefined,
  };
  const state = danger ? `${danger}.` : states[stage];
  return state && `Migration from ${from}: ${state}`;
}
