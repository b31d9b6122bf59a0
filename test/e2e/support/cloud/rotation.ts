import type { Rollover } from '../../../../lambdas/model/record/certificates.ts';
import type { TestCloud } from './cloud.ts';
import { recordsOf } from './record.ts';

type Grace = Extract<Rollover, { phase: 'grace' }>;

/** Edits the grace period of a CA rotation, so that a test need not wait until the old client certificates expire. */
export const changeGrace = (cloud: TestCloud, tenantId: string, change: (grace: Grace) => Partial<Grace>) =>
  recordsOf(cloud).change(tenantId, (record) => {
    const rollover = record.pki?.rollover;
    if (rollover?.phase !== 'grace') return undefined;
    return {
      ...record,
      schedule: { ...record.schedule, nextCheckAt: new Date().toISOString() },
      pki: { ...record.pki!, rollover: { ...rollover, ...change(rollover) } },
    };
  });
