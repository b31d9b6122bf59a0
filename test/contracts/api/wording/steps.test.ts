import { expect, test } from 'vitest';
import { operationLines, timelineLines } from '../../../../cli/terminal/show-tenant.ts';
import { eventText } from '../../../../console/model/timeline.ts';
import { stepName, withStepNames } from '../../../../contracts/api/wording/steps.ts';
import type { Operation, TimelineEvent } from '../../../../lambdas/model/operation.ts';

test.each([
  ['note-sick', 'record unhealthy members'],
  ['remove-stranger', 'remove unknown member'],
  ['distrust-backups', 'mark backups as suspect'],
  ['latch-cluster', 'record cluster ID'],
  ['wait-for-dns', 'wait for DNS'],
  ['wait-for-quorum', 'wait for quorum'],
  ['step-of-another-release', 'step of another release'],
  ['constructor', 'constructor'],
])('the step %s is shown as "%s"', (name, shown) => {
  expect(stepName(name)).toBe(shown);
});

test.each([
  ['latch-cluster failed: timeout', 'record cluster ID failed: timeout'],
  ['remove-stranger: no quorum', 'remove unknown member: no quorum'],
  [
    'attempt 2 failed (issue-pki: denied); trying again',
    'attempt 2 failed (create CA: denied); trying again',
  ],
])('the message "%s" is shown as "%s"', (message, shown) => {
  expect(withStepNames(message)).toBe(shown);
});

test.each(['my-tenant: not found', 'etcd answered: compact: revision is in the future', 'grow is a tenant'])(
  'the message "%s" names no step and stays as it is',
  (message) => {
    expect(withStepNames(message)).toBe(message);
  },
);

test('the CLI and the console show plain names in operations and the timeline', () => {
  const at = '2026-01-01T00:00:00.000Z';
  const common = { tenantId: 'acme', requestedBy: 'alice', message: 'note-sick failed: timeout' };
  const operation: Operation = {
    ...common,
    operationId: '01KAPM3V9Z7Q2T5X8R1W4Y6B0C',
    kind: 'scale',
    state: 'running',
    createdAt: at,
    updatedAt: at,
    steps: [{ name: 'remove-stranger', detail: 'no quorum', startedAt: at, outcome: 'refused' }],
  };
  const event: TimelineEvent = { ...common, eventId: operation.operationId, at, kind: 'seen' };

  expect(operationLines([operation], new Date(at))).toContain('  refused  remove unknown member: no quorum');
  expect(timelineLines([event], new Date(at))[1]).toContain('record unhealthy members failed: timeout');
  expect(eventText(event.message)).toBe('record unhealthy members failed: timeout');
});
