import { describe, expect, test } from 'vitest';
import { assess } from '../../../../lambdas/features/4-lifecycle/handover/plan/candidates.ts';
import type { KeptDisk } from '../../../../lambdas/model/disk.ts';
import type { Handover } from '../../../../lambdas/model/record/handover.ts';
import { verifiedSource } from '../../../../lambdas/safety/source.ts';
import { formed, nameOf, now } from '../../../fakes/sim/formed.ts';

/** A voter whose task stopped so many ms ago, one that cannot be reached, or one whose log ends at this index. */
type Fate = { readonly stopped: number } | 'unreachable' | { readonly index: number; readonly old?: true };

const log = { term: 2, index: 100 };
const alive = { index: log.index };
/** The members that answer last confirmed a quorum this long ago. */
const currentMs = 10_000;
const [early, late] = [{ stopped: 12_000 }, { stopped: 9_000 }];

const lost = (fates: readonly Fate[], disks: KeptDisk[] = []) => assess(situationOf(fates, disks));

function situationOf(fates: readonly Fate[], disks: KeptDisk[]) {
  const { tenant, observation } = formed(
    fates.map((fate, at) => ({
      zone: 'abc'[at % 3]!,
      ...(fate === 'unreachable'
        ? { is: 'unsure' }
        : 'stopped' in fate
          ? { is: 'dead' }
          : { index: fate.index }),
    })),
    { leader: undefined, spec: { members: fates.length > 3 ? 5 : 3 } },
  );
  const tasks = { ...observation.tasks };
  const currentAt = new Date(now.getTime() - currentMs).toISOString();
  const logs = fates.flatMap((fate, at) => {
    if (fate === 'unreachable') return [];
    if ('index' in fate)
      return fate.old ? [] : [[nameOf(at), { ...log, index: fate.index, currentAt }] as const];
    tasks[`task/${at}`] = { ...tasks[`task/${at}`]!, stoppedAt: now.getTime() - fate.stopped };
    return [];
  });
  const since = now.toISOString();
  const handover: Handover = {
    ...{ id: 'h', cause: 'recover', operationId: 'o', incarnation: 1, reason: 'r' },
    stage: { name: 'verify', since },
    sealed: fates.map((_, at) => nameOf(at)),
    listing: { at: since, isFinal: true, disks },
  };
  return {
    tenant,
    observation: { ...observation, tasks, logs: Object.fromEntries(logs) },
    now,
    handover,
  };
}

describe('a log holds every acknowledged write', () => {
  test.each<[string, Fate[], boolean]>([
    ['of 2 voters: always, because each write needed both', [alive, late], true],
    ['of 3: not by its own claim to have been current after the first loss', [alive, early, late], false],
    ['of 3: not if both were lost after it last confirmed a quorum', [alive, late, late], false],
    ['of 3: not if the others cannot be reached', [alive, 'unreachable', 'unreachable'], false],
    ['of 3: not if its nanny cannot tell the end of its log', [{ ...alive, old: true }, early, late], false],
    ['of 5: not if three were lost at once', [alive, alive, late, late, late], false],
    ['of 5: if three logs are read', [alive, alive, alive, late, late], true],
    ['of 5: if another member is behind it', [alive, { index: 99 }, alive, late, late], true],
  ])('%s', (_name, fates, complete) => {
    expect(lost(fates).isComplete).toBe(complete);
  });

  const disk = (at: number, found?: KeptDisk['found']): KeptDisk => ({
    member: nameOf(at),
    zone: 'us-east-1a',
    volumeId: `vol-${at}`,
    ...(found && { found }),
  });

  test.each<[string, KeptDisk['found'], boolean]>([
    ['if one disk holds nothing newer', { kind: 'behind', log }, true],
    [
      'not if that disk was compared with a longer log',
      { kind: 'behind', log: { term: 2, index: 101 } },
      false,
    ],
    ['not if that disk cannot be read', { kind: 'useless', problem: 'torn' }, false],
    ['not while that disk is not examined', undefined, false],
  ])('after a simultaneous loss: %s', (_name, found, complete) => {
    expect(lost([alive, late, late], [disk(1, found), disk(2)]).isComplete).toBe(complete);
  });
});

test('every unread member may hold more, whenever it has stopped', () => {
  const { unreadMembers } = lost([alive, early, late, 'unreachable', late]);
  expect(unreadMembers.map(({ name }) => name)).toEqual([1, 2, 3, 4].map(nameOf));
});

test('the member with the most up-to-date log is the source', () => {
  expect(lost([alive, { index: 101 }, alive, late, late])).toMatchObject({
    best: { witness: { member: { name: nameOf(1) } } },
    isComplete: true,
  });
});

describe('a source that the logs show to be complete', () => {
  const revision = 5_000;
  const behind = { kind: 'behind', log } as const;
  const disks = [1, 2].map((at) => ({ member: nameOf(at), zone: 'us-east-1a', volumeId: `vol-${at}` }));
  const situation = situationOf([alive, late, late], [{ ...disks[0], found: behind }, disks[1]]);
  const saved = { source: { kind: 'survivor', key: 'k', revision }, from: nameOf(0), log };
  const setAside = [{ what: `seed ${nameOf(0)}`, problem: 'no space' }];
  const handover = { ...situation.handover, saved: [saved], setAside };
  const { members } = situation.tenant;
  const sealed = { ...members[nameOf(2)], finalSeal: { log: { ...log, index: 101 } } };

  function opinionsWith(known: object) {
    const tenant = { ...situation.tenant, remediation: { operationId: 'o' }, handover, ...known };
    const step = { kind: 'advance-handover', to: 'start', saved };
    const isAllowed = verifiedSource({ ...situation, tenant, step }) === undefined;
    return { plan: assess({ ...situation, tenant, handover }).isComplete, S6: isAllowed };
  }

  test('is used if nothing is known to be ahead of it', () => {
    expect(opinionsWith({ highestRevision: revision })).toEqual({ plan: true, S6: true });
  });

  test.each([
    ['a revision that was observed', { highestRevision: revision + 1 }],
    ['a full snapshot', { backups: { last: { revision: revision + 1 } } }],
    ['the change stream', { backups: { holder: { shippedRevision: revision + 1 } } }],
    ['a final seal', { members: { ...members, [sealed.name]: sealed } }],
  ])('is not complete if %s is ahead of it', (_what, known) => {
    expect(opinionsWith(known)).toEqual({ plan: false, S6: false });
  });
});
