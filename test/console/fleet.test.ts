import { describe, expect, test } from 'vitest';
import {
  countsOf,
  countText,
  fieldIn,
  filterOf,
  rowOf,
  sortByUrgency,
  statusOf,
  withField,
} from '../../console/model/fleet.ts';
import type { TenantDocument } from '../../console/model/types.ts';
import { tenantDocumentSchema } from '../../lambdas/api-kit/tenant-document.ts';
import { backupListSchema } from '../../lambdas/features/2-records/backup/routes/backups.ts';
import { backupList, tenantDocument } from './documents.ts';
import { fakeApi } from './fake-api.ts';
import { addFleet, addRepairingTenant } from './scenes.ts';

const remediation = {
  operationId: 'o',
  kind: 'recover',
  since: '2026-12-01T00:00:00Z',
  reason: '12 revisions would be lost',
  message: '',
  waitsForApproval: true,
} as const;
const question = { id: 'q1', text: remediation.reason, revision: 30 };

const rowFor = (tenantId: string, changed: Partial<TenantDocument> = {}) =>
  rowOf(tenantDocument(tenantId, changed));

test('the documents in these tests match the schemas of the API', async () => {
  const api = await fakeApi();
  addFleet(api);
  addRepairingTenant(api, 'payments');
  for (const tenant of api.tenants.values()) tenantDocumentSchema.parse(tenant);
  backupListSchema.parse(backupList('payments'));
  await api.close();
});

test('tenants are sorted by urgency, then by name', () => {
  const rows = [
    rowFor('zeta'),
    rowFor('hibernated', { phase: 'hibernated' }),
    rowFor('alpha'),
    rowFor('changing', { phase: 'updating' }),
    rowFor('member-down', { phase: 'degraded', reason: 'a member is gone' }),
    rowFor('waits', { phase: 'recovering', remediation, question }),
  ];
  expect(sortByUrgency(rows).map(({ tenantId }) => tenantId)).toEqual([
    'waits',
    'member-down',
    'changing',
    'alpha',
    'zeta',
    'hibernated',
  ]);
  expect(countsOf(rows)).toEqual({
    unavailable: 0,
    attention: 1,
    repairing: 1,
    updating: 1,
    healthy: 2,
    hibernated: 1,
    moved: 0,
  });
});

test('a count is not shown as exact until all tenants have been read', () => {
  expect([countText(0, false), countText(3, false), countText(0, true)]).toEqual(['…', '3+', '0']);
});

describe('a tenant needs attention', () => {
  test.each([
    [
      'when a recovery is waiting for approval',
      { phase: 'recovering', remediation, question },
      /12 revisions/,
    ],
    ['when it has failed', { phase: 'failed', reason: 'no room' }, /no room/],
    [
      'when it is unhealthy while automation is paused',
      { phase: 'degraded', paused: { since: '2026-12-01T00:00:00Z', by: 'anna', reason: 'looking' } },
      /anna/,
    ],
  ] as const)('%s', (_, changed, summary) => {
    const tenant = tenantDocument('acme', changed);
    expect(statusOf(tenant)).toBe('attention');
    expect(rowOf(tenant).summary).toMatch(summary);
  });

  test('but not when a healthy tenant is paused', () => {
    const paused = { since: '2026-12-01T00:00:00Z', by: 'anna', reason: 'looking' };
    expect(statusOf(tenantDocument('acme', { paused }))).toBe('healthy');
  });
});

describe('the search', () => {
  const row = rowFor('billing-prod', {
    version: '3.6.18',
    cell: 'c2',
    phase: 'degraded',
    reason: 'A disk is slow',
  });

  test.each([
    ['', true],
    ['billing', true],
    ['BILL disk', true],
    ['billing test', false],
    ['version:3.6', true],
    ['version:3.7', false],
    ['cell:c2 phase:degraded is:repairing', true],
    ['is:repairing', true],
    ['is:healthy', false],
    ['unknown:field', false],
    ['constructor:x', false],
  ])('%j: %s', (query, matches) => {
    expect(filterOf(query)(row)).toBe(matches);
  });

  test('stays in sync with the drop-down filters', () => {
    const query = withField('bill cell:c1', 'cell', 'c2');
    expect(query).toBe('bill cell:c2');
    expect(fieldIn(query, 'cell')).toBe('c2');
    expect(withField(query, 'cell', '')).toBe('bill');
  });
});

test('a firing alarm needs attention unless a repair is running', () => {
  const alarms = { etcd: ['NOSPACE'], cloudWatch: ['space'] };
  expect(rowFor('full', { alarms })).toMatchObject({
    status: 'attention',
    summary: 'Look into the alarms. Alarms are firing: NOSPACE, space.',
    usage: { percent: 12, revision: 4_861_330 },
  });
  expect(rowFor('full', { alarms, remediation })).toMatchObject({
    status: 'repairing',
    summary: `Alarms: NOSPACE, space. ${remediation.reason}`,
  });
});

test('a database that will soon be full needs attention, although its condition is still true', () => {
  const [first] = tenantDocument('full').conditions;
  const space = { ...first!, type: 'SpaceAvailable', reason: 'GrowingFast', message: 'It grows.' } as const;
  expect(rowFor('full', { conditions: [space] })).toMatchObject({
    status: 'attention',
    summary: 'Free or add space. It grows.',
  });
});
