import type { AlarmsByKind } from '../../../model/tenant-alarm.ts';

const certificateDays = 7;

export const certificateAlarms = {
  'certificate-expiry': {
    suppressedBy: ['storm-echo'],
    ruleFor: () => ({
      metric: 'CertificateDaysLeft',
      below: certificateDays,
      minutes: 5,
      says: `A member certificate or the CA must be renewed within ${certificateDays} days, and automatic renewal has not succeeded.`,
    }),
  },
} satisfies AlarmsByKind;
