import { requestFor } from '../../client/api/request.ts';
import { readKeepPeriod } from '../../client/text/keep-period.ts';
import { relativeTime } from '../../client/text/spans.ts';
import type { Plan, Values } from './actions.ts';
import type { Field } from './fields.ts';
import { clock } from './time.ts';
import type { Backup, BackupList } from './types.ts';

const periods = ['90 days', '6 months', '1 year', '2 years', '3 years', '5 years', '7 years', '10 years'];

export const keepFields = ({ kept }: Backup): Field[] => [
  {
    name: 'period',
    label: 'Keep for',
    sentAs: 'seconds',
    kind: 'choice',
    options: periods,
    value: '1 year',
    isAlwaysSent: true,
  },
  {
    name: 'name',
    label: 'Name',
    kind: 'text',
    value: kept?.name ?? '',
    isRequired: kept?.name !== undefined,
    hint: `${kept?.name ? '' : 'Optional. '}You can restore it by this name.`,
  },
];

export function planKeep(
  { tenantId, backupId: backup, kept }: Backup,
  values: Values,
  now: Date,
): Plan<{ backup: Backup }> {
  const [period, name] = [values.period!, values.name?.trim()];
  const body = { seconds: readKeepPeriod(period, now), ...(name && { name }) };
  return {
    call: requestFor('keepBackup', { tenantId, backup, body }),
    words: ['backup', 'keep', tenantId, backup, '--keep', period, ...(name ? ['--name', name] : [])],
    result(answer) {
      const { until } = answer.backup.kept!;
      const text = `kept until ${clock(until, now.getTime())}`;
      return until === kept?.until ? `already ${text}, and that time is not shortened` : text;
    },
  };
}

export const planRelease = ({ tenantId, backupId: backup }: Backup): Plan => ({
  call: requestFor('releaseBackup', { tenantId, backup }),
  words: ['backup', 'release', tenantId, backup, '--yes'],
});

export function expiryText({ expiresAt }: BackupList['backups'][number], now: number): string {
  if (!expiresAt) return 'retained while it is needed';
  return Date.parse(expiresAt) > now ? `expires ${relativeTime(expiresAt, now)}` : 'expired';
}
