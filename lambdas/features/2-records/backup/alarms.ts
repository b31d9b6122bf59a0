import type { AlarmsByKind } from '../../../model/tenant-alarm.ts';

export const backupAlarms = {
  'backup-not-fresh': {
    suppressedBy: ['storm-echo'],
    ruleFor: (_tenant, pageAfterMinutes) => ({
      metric: 'BackupAgeSeconds',
      above: pageAfterMinutes * 60,
      minutes: 5,
      says: `The latest restorable state is older than ${pageAfterMinutes} minutes.`,
    }),
  },
  'backup-not-proven': {
    suppressedBy: ['storm-echo'],
    ruleFor: (_tenant, pageAfterMinutes) => ({
      metric: 'BackupUnprovenSeconds',
      above: pageAfterMinutes * 60,
      minutes: 5,
      says: 'Backup verification has failed or is overdue.',
    }),
  },
} satisfies AlarmsByKind;
