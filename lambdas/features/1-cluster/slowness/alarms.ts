import type { AlarmsByKind } from '../../../model/tenant-alarm.ts';

export const slownessAlarms = {
  slow: {
    suppressedBy: ['storm-echo', 'zone-echo'],
    ruleFor: (_tenant, pageAfterMinutes) => ({
      metric: 'SlowSeconds',
      above: 0,
      minutes: pageAfterMinutes,
      says: 'A member answers slowly or the tenant is overloaded, and no automatic step has ended that.',
    }),
  },
} satisfies AlarmsByKind;
