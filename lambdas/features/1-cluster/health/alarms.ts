// The CloudWatch alarms for a tenant's availability. All use the metric `WriteMargin`: the number of members that can
// fail before writes stop. It is -1 if the cluster accepts no writes, and -2 in a split brain. `suppressedBy` names the
// incidents of the whole cell, a storm of failures or a zone outage, during which the alarm does not page.

import type { AlarmsByKind } from '../../../model/tenant-alarm.ts';

/** A tenant that cannot accept writes is checked every 30 seconds. */
const shortPeriodSeconds = 120;

export const healthAlarms = {
  'quorum-at-risk': {
    suppressedBy: ['storm-echo', 'zone-echo'],
    // A cluster of one member never has a member to spare.
    ruleFor: ({ spec }, pageAfterMinutes) =>
      spec.members === 1
        ? undefined
        : {
            metric: 'WriteMargin',
            below: 1,
            minutes: pageAfterMinutes,
            says: 'One more member failure would stop writes, and the automatic repair has not succeeded.',
          },
  },
  'not-writable': {
    suppressedBy: ['storm-echo'],
    ruleFor: () => ({
      metric: 'WriteMargin',
      below: 0,
      minutes: 4,
      periodSeconds: shortPeriodSeconds,
      says: 'The cluster does not accept writes.',
    }),
  },
  'repeated-outages': {
    suppressedBy: ['storm-echo'],
    // For outages that are each too short for `not-writable`. A single outage that touches six one-minute periods lasts
    // longer than four minutes, and so raises that alarm anyway.
    ruleFor: () => ({
      metric: 'WriteMargin',
      below: 0,
      minutes: 10,
      periodSeconds: 60,
      datapoints: 6,
      says: 'The cluster has refused writes in most of the last ten minutes.',
    }),
  },
  'split-brain': {
    suppressedBy: [],
    ruleFor: () => ({
      metric: 'WriteMargin',
      below: -1,
      minutes: 4,
      periodSeconds: shortPeriodSeconds,
      says: 'Members report two different cluster IDs. Automation has stopped.',
      notifies: true,
      isCritical: true,
    }),
  },
} satisfies AlarmsByKind;
