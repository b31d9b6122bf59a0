import { describe, expect, test } from 'vitest';
import { requestRules } from '../../../lambdas/api-kit/refusals.ts';
import { activities } from '../../../lambdas/engine/activities.ts';
import { activityOf, isIdle } from '../../../lambdas/engine/activity-of.ts';
import { isHistory } from '../../../lambdas/engine/age.ts';
import { withPhaseOf, withPhaseOfHealth } from '../../../lambdas/engine/phase.ts';
import { nextRun } from '../../../lambdas/engine/schedule.ts';
import { mayBackUp } from '../../../lambdas/features/2-records/backup/plan/turn.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import {
  all,
  gathering,
  later,
  operation,
  paused,
  published,
  record,
  recovered,
  recovery,
  repair,
  since,
} from './activity-examples.ts';

const namesWhere = (holds: (tenant: TenantRecord) => unknown): string[] => [
  ...new Set(all.filter(({ tenant }) => holds(tenant)).map(({ name }) => name)),
];

describe('the activity of a record', () => {
  test('has an example for every row of the table', () => {
    expect(namesWhere(() => true).sort()).toEqual(Object.keys(activities).sort());
  });

  test.each(all)(
    'is $name for $situation, with the controller $controller',
    ({ name, tenant, controller }) => {
      expect(activityOf(tenant)).toMatchObject({ name, controller });
    },
  );

  test('names an operation as suspended only while a repair has the tenant', () => {
    expect(namesWhere((tenant) => activityOf(tenant).suspended)).toEqual([
      'publishing',
      'repairing',
      'recovering',
    ]);
  });

  test('is not held by a pause while a cluster is started, replaced or deleted', () => {
    const notHeld = namesWhere((tenant) => activityOf({ ...tenant, ...paused }).pause === undefined);
    // A paused operation takes its cluster back from the repair, so `publishing` ends.
    expect(notHeld).toEqual([
      'migrating',
      'creating',
      'replacing',
      'publishing',
      'hibernated',
      'moved',
      'vacating',
      'failed',
      'deleting',
    ]);
  });

  test('leaves room for automatic work only while the tenant serves and is not paused', () => {
    expect(namesWhere(isIdle)).toEqual(['serving']);
    expect(isIdle(record('available', paused))).toBe(false);
  });

  test('is observed during a recovery only while there is a formed cluster', () => {
    expect(activityOf(record('recovering', recovery('start'))).isObserved).toBe(true);
    expect(activityOf(record('recovering', recovery('start'), gathering)).isObserved).toBe(false);
  });
});

describe('the table', () => {
  const withServingCluster = [
    ...['serving', 'changing', 'preparing', 'publishing'],
    ...['awaiting-repair', 'repairing', 'regrowing'],
  ];

  test('backs up every serving cluster, and lets its conditions age', () => {
    expect(namesWhere(mayBackUp)).toEqual(withServingCluster);
    expect(namesWhere((tenant) => isHistory(tenant, new Date(later)))).toEqual(withServingCluster);
  });

  test('expects service exactly where the sweep observes it, so that an outage is noticed', () => {
    expect(namesWhere((tenant) => activityOf(tenant).service === 'now')).toEqual(
      namesWhere((tenant) => activityOf(tenant).isObserved),
    );
  });

  test('sends a repair to the urgent queue if clients cannot write, or after a recovery', () => {
    const isUrgent = (tenant: TenantRecord) =>
      nextRun(tenant, new Date(since), { kind: 'changed' }).messages[0]!.isUrgent;
    expect(namesWhere(isUrgent)).toEqual(['publishing', 'recovering', 'regrowing']);
    expect(isUrgent(record('degraded', repair({ quorumLostSince: since })))).toBe(true);
  });

  test.each([
    [undefined, record('degraded', repair())],
    ['still-creating', record('available', operation('create'), published)],
    ['operation-under-way', record('updating', operation('patch'), repair())],
    ['recovering', record('degraded', recovered)],
    ['not-available', record('hibernated')],
    ['deleting', record('deleting', operation('delete'))],
  ])('refuses a change with the code %s', (code, tenant) => {
    expect(requestRules.replace(tenant)?.code).toBe(code);
  });
});

describe('the phase', () => {
  test('of an activity comes from the table, without the fields of the previous phase', () => {
    const degraded = withPhaseOfHealth(record('available'), since, 'a member is lost');
    expect(withPhaseOf(degraded, 'changing', { since: later }).status).toEqual({
      phase: 'updating',
      conditions: [],
      since: later,
    });
  });

  test('keeps its start time while the health stays the same', () => {
    expect(withPhaseOfHealth(record('available'), later).status).toMatchObject({ phase: 'available', since });
    expect(withPhaseOfHealth(record('available'), later, 'a member is lost').status).toMatchObject({
      phase: 'degraded',
      since: later,
    });
  });
});
