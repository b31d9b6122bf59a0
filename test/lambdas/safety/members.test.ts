import { describe, expect, test } from 'vitest';
import type { Step } from '../../../lambdas/engine/step.ts';
import { checkStep } from '../../../lambdas/safety/check-step.ts';
import { formed, nameOf, now, type Voter, zones } from '../../fakes/sim/formed.ts';

const [a, b, c]: [Voter, Voter, Voter] = [{ zone: 'a' }, { zone: 'b' }, { zone: 'c' }];
const dead = (voter: Voter): Voter => ({ ...voter, is: 'dead' });
const unsure = (voter: Voter): Voter => ({ ...voter, is: 'unsure' });
const as = (voter: Voter, state: NonNullable<Voter['state']>): Voter => ({ ...voter, state });

const remove = (index: number): Step => ({ kind: 'remove-member', member: nameOf(index), reason: 'r' });
const add = (index: number): Step => ({ kind: 'add-learner', member: nameOf(index) });
const promote = (index: number): Step => ({ kind: 'promote', member: nameOf(index) });
const want = (zone: string): Step => ({ kind: 'request-members', zones: [`us-east-1${zone}`] });
const wantWithout = (zone: string, out: string, minutes: number): Step => ({
  kind: 'request-members',
  zones: [`us-east-1${zone}`],
  zoneOut: {
    zone: `us-east-1${out}`,
    since: new Date(now.getTime() - minutes * 60_000).toISOString(),
  },
});
const instead = (zone: string, index: number): Step => ({
  kind: 'request-members',
  zones: [`us-east-1${zone}`],
  insteadOf: nameOf(index),
});
const swap = (index: number): Step => ({ kind: 'swap-binary', member: nameOf(index), version: '3.5.37' });
const lead = (from: number, to: number): Step => ({
  kind: 'move-leadership',
  from: nameOf(from),
  to: nameOf(to),
});

type Row = [string, Step, Voter[], string | undefined, Parameters<typeof formed>[1]?];

const enlarge = (index: number): Step => ({ kind: 'apply-quota', member: nameOf(index), quotaMiB: 4096 });

const s1: Row[] = [
  ['allows a restart with a larger quota while all voters are healthy', enlarge(0), [a, b, c], undefined],
  ['refuses a restart with a larger quota while another voter is dead', enlarge(0), [a, b, dead(c)], 'S1'],
  ['allows removing the dead voter of three', remove(2), [a, b, dead(c)], undefined],
  ['refuses removing a healthy voter of three while another is dead', remove(1), [a, b, dead(c)], 'S1'],
  ['allows removing a voter of three while all are healthy', remove(2), [a, b, c], undefined],
  [
    'refuses removing one of two dead voters of three: no quorum would stay',
    remove(2),
    [a, dead(b), dead(c)],
    'S1',
  ],
  ['allows removing the first of two dead voters of five', remove(3), [a, b, c, dead(a), dead(b)], undefined],
  [
    'refuses removing a healthy voter of five while two are dead',
    remove(2),
    [a, b, c, dead(a), dead(b)],
    'S1',
  ],
  ['refuses removing the only member', remove(0), [a], 'S1'],
  ['allows removing one of two healthy voters', remove(1), [a, b], undefined],
  ['refuses removing the healthy voter of two while the other is dead', remove(0), [a, dead(b)], 'S1'],
  [
    'allows removing a voter that etcd does not list any more',
    remove(2),
    [a, b, { ...dead(c), unlisted: true }],
    undefined,
  ],
  [
    'allows removing the dead voter while a learner is joining',
    remove(2),
    [a, b, dead(c), as(c, 'learner')],
    undefined,
  ],
  ['allows swapping a binary while all are healthy', swap(2), [a, b, c], undefined],
  ['refuses swapping a binary while another voter is dead', swap(1), [a, b, dead(c)], 'S1'],
  ['allows swapping the binary of the only member', swap(0), [a], undefined],
  ['allows moving leadership to a healthy voter', lead(0, 1), [a, b, c], undefined],
  ['refuses moving leadership to a dead voter', lead(0, 2), [a, b, dead(c)], 'S1'],
  ['refuses moving leadership to a learner', lead(0, 3), [a, b, c, as(a, 'learner')], 'S1'],
];

const s2: Row[] = [
  ['allows adding a learner while all are healthy', add(3), [a, b, c, as(a, 'joined')], undefined],
  ['refuses adding a learner while a voter is dead', add(3), [a, b, dead(c), as(a, 'joined')], 'S2'],
  [
    'refuses adding a learner while a voter is of unknown health',
    add(3),
    [a, b, unsure(c), as(a, 'joined')],
    'S2',
  ],
  ['refuses adding a second learner', add(4), [a, b, c, as(a, 'learner'), as(b, 'joined')], 'S2'],
  ['refuses adding a member that has not joined', add(3), [a, b, c, as(a, 'launching')], 'S2'],
  [
    'refuses adding a learner while no leader is known',
    add(3),
    [a, b, c, as(a, 'joined')],
    'S2',
    { leader: undefined },
  ],
  [
    'refuses adding a learner during a downgrade',
    add(3),
    [a, b, c, as(a, 'joined')],
    'S2',
    { downgradeTo: '3.5.0', spec: { version: '3.6.18' } },
  ],
  ['allows promoting a learner', promote(3), [a, b, c, as(a, 'learner')], undefined],
  ['refuses promoting a learner while a voter is dead', promote(3), [a, b, dead(c), as(a, 'learner')], 'S2'],
  ['refuses promoting a member that is no learner', promote(3), [a, b, c, as(a, 'joined')], 'S2'],
  ['refuses removing a voter that only one source calls gone', remove(2), [a, b, unsure(c)], 'S2'],
  [
    'refuses removing the dead voter while another is of unknown health and quorum has no margin',
    remove(4),
    [a, b, c, unsure(a), dead(b)],
    'S2',
  ],
  [
    'refuses removing a healthy voter while a learner is joining',
    remove(2),
    [a, b, c, as(c, 'learner')],
    'S2',
  ],
  ['refuses a second new member', want('b'), [a, b, c, as(a, 'launching')], 'S2'],
  ['allows a new member in place of a dead voter', instead('c', 2), [a, b, dead(c)], undefined],
  ['refuses a new member in place of a healthy voter', instead('c', 2), [a, b, c], 'S2'],
  [
    'refuses a new member in place of a voter that only one source calls gone',
    instead('c', 2),
    [a, b, unsure(c)],
    'S2',
  ],
  [
    'refuses two new members in place of a dead voter',
    instead('c', 2),
    [a, b, dead(c), as(c, 'launching')],
    'S2',
  ],
  ['refuses two members more than the spec says', want('b'), [a, b, c, a], 'S2'],
  [
    'allows removing a failed new member at any time',
    remove(3),
    [a, b, dead(c), as(a, 'launching')],
    undefined,
  ],
  [
    'allows removing a learner while a voter is dead',
    remove(3),
    [a, b, dead(c), as(a, 'learner')],
    undefined,
  ],
  ['refuses swapping a binary while a learner is joining', swap(2), [a, b, c, as(c, 'learner')], 'S2'],
];

const five = { spec: { members: 5 as const } };
const one = { spec: { members: 1 as const } };
const s4: Row[] = [
  ['allows a new member in the emptiest zone', want('c'), [a, b], undefined],
  ['refuses a second member in a zone while another zone is empty', want('a'), [a, b], 'S4'],
  ['allows the fourth of five members in any zone', want('b'), [a, b, c], undefined, five],
  ['allows the fifth of five members in a zone that has one', want('c'), [a, b, c, b], undefined, five],
  ['refuses the fifth of five members in a zone that has two', want('b'), [a, b, c, b], 'S4', five],
  ['allows a surge new member', want('b'), [a, b, c], undefined],
  ['allows a surge new member beside the only member', want('a'), [a], undefined, one],
  ['allows a surge new member as the third member in a zone', want('a'), [a, a, b, b, c], undefined, five],
  ['refuses a new member in place of a dead voter in another zone', instead('b', 2), [a, b, dead(c)], 'S4'],
  [
    'refuses doubling up in a zone before the hold of a zone outage is over',
    wantWithout('a', 'b', 10),
    [a, c],
    'S4',
  ],
  [
    'allows doubling up in a zone after the hold of a zone outage',
    wantWithout('a', 'b', 31),
    [a, c],
    undefined,
  ],
  ['allows a new member in an empty zone that is back', want('b'), [a, c, a], undefined],
  ['allows removing one of two members of a zone', remove(3), [a, b, c, a], undefined],
  ['refuses removing the only member of a zone while another zone has two', remove(1), [a, b, c, a], 'S4'],
  ['allows removing one of two members of a zone, of five', remove(3), [a, b, c, a, b], undefined],
  ['refuses removing the only member of a zone, of five', remove(2), [a, b, c, a, b], 'S4'],
  ['allows removing the only member of a zone if it is dead', remove(2), [a, b, dead(c), a, b], undefined],
];

describe.each([
  ['S1 keeps a quorum', s1],
  ['S2 changes one thing at a time', s2],
  ['S4 keeps the spread', s4],
] as const)('%s:', (_rule, table) => {
  test.each(table)('%s', (_name, step, voters, rule, options) => {
    const { tenant, observation } = formed(voters, options);
    const verdict = checkStep({ step, tenant, observation, now, zones });
    expect(verdict.allowed ? undefined : verdict.rule).toBe(rule);
    if (!verdict.allowed) expect(verdict.reason.length).toBeGreaterThan(15);
  });
});
