import type { TenantDocument } from '../api/documents.ts';
import { shortTime } from './spans.ts';

interface MigrationStatus {
  readonly text: string;
  /** The operator's next step. `lead` introduces its command in running text. */
  readonly next?: { readonly title: string; readonly command: string; readonly lead?: string };
}

export function migrationText(tenant: TenantDocument): string | undefined {
  const { text, next } = migrationStatus(tenant) ?? {};
  return next ? `${text} ${next.lead ?? 'Next'}: nanny ${next.command}` : text;
}

/** The state of a migration and its next step. Undefined if the tenant has none, or if it ended well. */
export function migrationStatus({
  tenantId,
  migration,
  departure,
}: TenantDocument): MigrationStatus | undefined {
  if (departure) return departureStatus(departure);
  if (!migration) return undefined;
  const { stage, source, attempt, rehearsal, oldTenant } = migration;
  const from = `Migration from ${oldTenant ? `"${oldTenant.tenantId}" at ${oldTenant.url}` : `cluster ${source.clusterId}`}`;
  const danger = migration.danger;
  if (danger)
    return {
      text: `${from}: ${danger}.`,
      next: {
        title: 'Stop the source, then finish the migration',
        command: `migrate finish ${tenantId}`,
        lead: 'Stop the source, and run',
      },
    };
  const failed = attempt?.state === 'failed' ? ` The last ${attempt.kind} failed: ${attempt.problem}.` : '';
  const pause = rehearsal ? ` Writes will pause for about ${shortTime(rehearsal.pauseSeconds * 1_000)}.` : '';
  switch (stage) {
    case 'launching':
      return { text: `${from}: members are being launched.${failed}` };
    case 'waiting':
      return {
        text: `${from}: the members wait for the cutover.${failed}${pause}`,
        next: { title: 'Cut over when you are ready', command: `migrate ${tenantId}` },
      };
    case 'dormant':
      return {
        text: `${from}: the members waited too long and were stopped.`,
        next: { title: 'Start the members again', command: `migrate prepare ${tenantId}` },
      };
    case 'rehearsing':
      return {
        text: `${from}: a rehearsal is ${attempt?.state === 'copying' ? 'copying the source' : 'verifying its copy'}.`,
      };
    case 'cutting-over':
      return {
        text: `${from}: the cutover is ${attempt?.state === 'copying' ? 'copying the source' : 'verifying its copy'}. The source accepts no writes.`,
      };
    case 'rolling-back':
      return {
        text: `${from}: the source may still be fenced.${failed}`,
        next: { title: 'Lift the fence', command: `migrate prepare ${tenantId}`, lead: 'To lift the fence' },
      };
    case 'committed':
      return {
        text: `${from}: the tenant has taken over at revision ${attempt?.expected?.revision}.`,
        next: { title: 'Finish the migration', command: `migrate finish ${tenantId}` },
      };
    case 'finished':
      return undefined;
  }
}

function departureStatus({ state, to }: NonNullable<TenantDocument['departure']>): MigrationStatus {
  const there = `${to.tenantId} --url ${to.url}`;
  const statuses = {
    held: {
      text: 'the cutover is open.',
      next: { title: 'Follow the cutover', command: `get ${there}`, lead: 'See' },
    },
    moved: {
      text: 'the members are fenced, and no longer repaired.',
      next: { title: 'Finish the migration', command: `migrate finish ${there}` },
    },
    stopping: { text: 'the members are being stopped.' },
    stopped: { text: 'the members have stopped. The backups are kept until you delete this tenant.' },
    released: { text: 'it was rolled back.' },
  };
  return { ...statuses[state], text: `Migration to "${to.tenantId}": ${statuses[state].text}` };
}

/** Whether an operator has to act. */
export const migrationNeedsAttention = ({ migration }: TenantDocument): boolean =>
  migration?.stage === 'rolling-back' || Boolean(migration?.danger);
