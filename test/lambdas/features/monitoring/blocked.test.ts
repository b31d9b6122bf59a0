import { expect, test } from 'vitest';
import type { Observation } from '../../../../lambdas/engine/observe/observation.ts';
import type { Decision } from '../../../../lambdas/engine/step.ts';
import { withAvailability } from '../../../../lambdas/features/1-cluster/health/outage.ts';
import { whyBlocked } from '../../../../lambdas/features/5-oversight/monitoring/blocked.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { backingOff } from '../../../fakes/backing-off.ts';
import { formed, now } from '../../../fakes/sim/formed.ts';

const waits: Decision = { kind: 'wait', name: 'back-off', reason: 'r', recheckSeconds: 5 };
const blocked: Decision = { kind: 'blocked', reason: 'no majority agrees', recheckSeconds: 60 };
const backoff = {
  controller: 'restore' as const,
  failures: 3,
  until: now.toISOString(),
  reason: 'no capacity',
};
const during = (kind: 'restore' | 'resize') => ({
  operation: { operationId: 'op', kind },
  ...backingOff(backoff),
});

const asking = (consent: object) =>
  ({
    remediation: { operationId: 'o' },
    handover: { cause: 'recover', operationId: 'o', stage: { name: 'prepare' }, ...consent },
  }) as never;

test.each<[string, Partial<TenantRecord>, Partial<Observation>, Decision, string | undefined]>([
  ['an ordinary wait is not blocked', {}, {}, waits, undefined],
  ['a plan that cannot go on is blocked', {}, {}, blocked, 'no majority agrees'],
  [
    'an open question is blocked, and the reason names the command',
    asking({ question: { text: 'q' } }),
    {},
    waits,
    'an approval is needed: nanny approve acme',
  ],
  ['an approved question is not blocked', asking({ accepted: { risks: [] } }), {}, waits, undefined],
  ['a source that cannot be read is blocked', {}, { unread: { names: 'throttled' } }, waits, 'throttled'],
  ['a restore whose launches fail is blocked', during('restore'), {}, waits, 'no capacity'],
  ['a resize whose launches fail can wait', during('resize'), {}, waits, undefined],
])('%s', (_name, over, seen, decision, reason) => {
  const { tenant, observation } = formed([{ zone: 'a' }, { zone: 'b' }, { zone: 'c' }], { tenant: over });
  expect(whyBlocked(tenant, { ...observation, ...seen }, decision)).toBe(reason);
});

test('a tenant that takes no writes is left to its own alarm', () => {
  const { tenant, observation } = formed(['a', 'b', 'c'].map((zone) => ({ zone, is: 'dead' })));
  expect(whyBlocked(withAvailability(tenant, observation, now), observation, blocked)).toBeUndefined();
});
