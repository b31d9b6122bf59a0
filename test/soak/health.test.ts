import { expect, test } from 'vitest';
import { clusterProblems, conditionProblems } from './health.ts';

const members = ['a', 'b', 'c'].map((name) => ({
  name,
  ip: name,
  role: 'voting',
  state: 'voting',
  healthy: true,
}));
const healthy = { phase: 'available', remediation: null, operation: null, members, spec: { members: 3 } };

test('a tenant is at full strength with three healthy voters that are all in DNS', () => {
  expect(clusterProblems(healthy, ['c', 'a', 'b'])).toEqual([]);
});

test.for([
  [{ phase: 'degraded' }, 'abc', 'the tenant is degraded'],
  [{ remediation: { kind: 'recover', message: 'waits' } }, 'abc', 'recover is in progress: waits'],
  [{ members: members.slice(1) }, 'bc', '2 of 3 members exist'],
  [{ members: members.with(0, { ...members[0], role: 'learner', state: 'learner' }) }, 'abc', 'a is learner'],
  [
    { members: members.with(0, { ...members[0], healthy: false, problem: 'hung' }) },
    'abc',
    'a is voting: hung',
  ],
  [{}, 'abcd', 'DNS has [a, b, c, d] instead of [a, b, c]'],
])('a tenant is not at full strength (case %#)', ([change, addresses, problem]) => {
  expect(clusterProblems({ ...healthy, ...change }, [...addresses])).toEqual([problem]);
});

test('every condition has to be True, except that the first drill may be outstanding', () => {
  const problems = (type, status) =>
    conditionProblems({ conditions: [{ type, status, message: '' }] }).length;
  expect([problems('Ready', 'True'), problems('BackupProven', 'Unknown')]).toEqual([0, 0]);
  expect([problems('BackupFresh', 'Unknown'), problems('BackupProven', 'False')]).toEqual([1, 1]);
});
