import type { AlarmsByKind } from '../../../model/tenant-alarm.ts';

export const operationAlarms = {
  'operation-stuck': {
    suppressedBy: ['storm-echo', 'zone-echo'],
    ruleFor: (_tenant, pageAfterMinutes) => ({
      metric: 'StuckSeconds',
      above: pageAfterMinutes * 60,
      minutes: 5,
      says: 'An operation or a repair is making no progress.',
    }),
  },
} satisfies AlarmsByKind;
