import { expect, test } from 'vitest';
import type { Observation } from '../../../../lambdas/engine/observe/observation.ts';
import { clocksAgree } from '../../../../lambdas/features/1-cluster/health/conditions/clocks-agree.ts';
import { spaceAvailable } from '../../../../lambdas/features/1-cluster/space/conditions.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';

const now = new Date('2026-01-01T00:00:00Z');
const MiB = 1024 * 1024;
const voters = ['ma', 'mb', 'mc'].map((name) => [name, { name, state: 'voting' }]);
const tenant = {
  tenantId: 'acme',
  spec: { quotaMiB: 1000, size: 'small' },
  incarnation: { number: 1 },
  members: Object.fromEntries(voters),
} as TenantRecord;

/** Nannies that report their clock offset, database size and disk usage. */
function seen(members: Record<string, { aheadMs?: number; dbMiB?: number; free?: number } | 'away'>) {
  const nannies = Object.entries(members).map(([name, member]) => {
    if (member === 'away') return [name, { reachable: false, problem: 'no answer' }];
    const { aheadMs = 0, dbMiB = 1, free = 0.5 } = member;
    const status = {
      at: new Date(now.getTime() + aheadMs).toISOString(),
      incarnation: 1,
      alarms: [],
      self: { dbSize: dbMiB * MiB },
      disk: { totalBytes: 10_000 * MiB, freeBytes: 10_000 * MiB * free },
    };
    return [name, { reachable: true, status }];
  });
  return { tasks: {}, names: [], nannies: Object.fromEntries(nannies) } as Observation;
}

test('a clock that is off by more than the duration of a reconcile is reported with member and direction', () => {
  const clocks = (members: Parameters<typeof seen>[0]) => clocksAgree({ observation: seen(members), now });
  expect(clocks({ ma: { aheadMs: 9_000 }, mb: { aheadMs: -9_000 }, mc: 'away' }).status).toBe('True');
  expect(clocks({ ma: { aheadMs: 61_000 }, mb: {}, mc: { aheadMs: -3_600_000 } })).toMatchObject({
    status: 'False',
    reason: 'ClockOff',
    message: "Clocks differ from the control plane's: ma is 61 s ahead, mc is 3600 s behind.",
  });
});

test('space runs out by the quota or by the disk, whichever comes first', () => {
  const space = (members: Parameters<typeof seen>[0]) =>
    spaceAvailable({ tenant, observation: seen(members), now });
  expect(space({ ma: { dbMiB: 850 }, mb: { free: 0.11 } }).status).toBe('True');
  expect(space({ ma: { dbMiB: 860 }, mb: { free: 0.01 } })).toMatchObject({
    status: 'False',
    reason: 'QuotaNearlyUsed',
  });
  expect(space({ ma: {}, mb: { free: 0.09 }, mc: 'away' })).toMatchObject({
    status: 'False',
    reason: 'DiskNearlyFull',
    message: 'The disk is nearly full: mb (9 % free).',
  });
});

test.each([
  [0, 'QuotaCeilingReached', /growth of the quota is off .*"nanny update acme --auto-quota 1286MiB"/],
  [1_100, 'QuotaCeilingReached', /growth of the quota is limited to 1100 MiB/],
  [1_200, 'QuotaNearlyUsed', /^The database uses 90 %/],
])(
  'a compacted, nearly full database with the ceiling %i has the reason %s',
  (autoQuotaMiB, reason, message) => {
    const limited = {
      ...tenant,
      space: { triedAt: now.toISOString() },
      spec: { ...tenant.spec, storageGiB: 10, autoQuotaMiB },
    };
    expect(spaceAvailable({ tenant: limited, observation: seen({ ma: { dbMiB: 900 } }), now })).toMatchObject(
      {
        status: 'False',
        reason,
        message: expect.stringMatching(message),
      },
    );
  },
);

test('a larger size is recommended when the database outgrows the memory', () => {
  const space = (dbMiB: number) =>
    spaceAvailable({ tenant, observation: seen({ ma: { dbMiB }, mb: 'away' }), now });
  const message = expect.stringContaining('nanny resize acme --size medium');
  expect(space(579)).toMatchObject({ status: 'True', reason: 'BelowQuota' });
  expect(space(580)).toMatchObject({ status: 'True', reason: 'LargerSizeRecommended', message });
  expect(space(900)).toMatchObject({ status: 'False', reason: 'QuotaNearlyUsed', message });
});
