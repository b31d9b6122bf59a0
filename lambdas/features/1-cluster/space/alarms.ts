import type { AlarmsByKind } from '../../../model/tenant-alarm.ts';

const quotaAlarmShare = 0.9;

export const spaceAlarms = {
  space: {
    suppressedBy: ['storm-echo'],
    ruleFor: ({ spec }) => ({
      metric: 'DbSizeBytes',
      above: Math.round(quotaAlarmShare * spec.quotaMiB * 1024 * 1024),
      minutes: 10,
      says: `The database uses more than ${quotaAlarmShare * 100} % of its quota, and reclaiming space has not helped.`,
    }),
  },
} satisfies AlarmsByKind;
