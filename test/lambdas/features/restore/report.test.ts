import { expect, test } from 'vitest';
import { revisionsBeyond } from '../../../../contracts/etcd/revisions.ts';
import { describeReport, reportOf } from '../../../../lambdas/features/4-lifecycle/restore/plan/report.ts';
import type { Restore } from '../../../../lambdas/model/record/restore-source.ts';

const restoredTo400 = { revision: 400, firstRevision: 2_000_000_400 };

test.each([
  ['nothing', 1_500, 1_500, undefined, { revisions: 0 }],
  ['the same incarnation', 1_200, 1_500, undefined, { revisions: 300 }],
  ['the record is behind', 1_500, 1_200, undefined, { revisions: 0 }],
  ['a state before the last restore', 100, 2_000_001_100, restoredTo400, { revisions: 1_000 }],
  ['a restore is taken back', 1_000, 2_000_001_100, restoredTo400, { revisions: 700 }],
  ['another branch', 1_000_000_900, 2_000_001_100, restoredTo400, { revisions: 700, isLowerBound: true }],
  ['an unknown origin', 9_000, 1_000_001_500, undefined, { revisions: 0, isLowerBound: true }],
  ['a snapshot of last year', 9_000, 700_000_000, undefined, { revisions: 0, isLowerBound: true }],
])(
  'the number of revisions that a restore loses is right or unknown: %s',
  (_, revision, known, origin, lost) => {
    expect(revisionsBeyond(revision, known, origin)).toEqual(lost);
  },
);

const at = (seconds: number): string => new Date(Date.UTC(2026, 10, 22, 12, 0, seconds)).toISOString();

const restore: Restore = {
  operationId: '01R',
  target: { kind: 'newest' },
  pin: {
    from: 'acme',
    backupId: '01B',
    incarnation: 1,
    key: 'k',
    sha256: 's',
    bytes: 1,
    revision: 1_000,
    etcdVersion: '3.6.18',
    segments: 1,
    segmentBytes: 1,
    expectedRevision: 1_500,
    contentAt: at(4),
  },
  incarnation: 1,
  knownRevision: 1_600,
  requestedAt: at(10),
  living: { revision: 1_580, at: at(9), answered: true },
  prepared: {
    at: at(12),
    source: { kind: 'backup', key: 'p', sha256: 's', bytes: 1, revision: 1_520, bumpRevision: 1_000_000_000 },
    keys: 7,
    hash: 1,
    leases: 0,
    replayed: 520,
    // A nanny that was behind received the last change late. That says nothing about what is covered.
    lastSeenAt: at(7),
    seconds: 1,
  },
};

test.each([
  ['a clone, with the cluster at the time of the request', false, 60, 5, 'was 60 revisions ahead at'],
  [
    'a restore in place, with the cluster at the time of its stop',
    true,
    80,
    8,
    'written in the 8 s before the old',
  ],
])(
  'the report says up to which revision and second the restored state reaches, and compares it: %s',
  (_, inPlace, revisions, seconds, words) => {
    const report = reportOf(restore, new Date(at(30)), inPlace ? 'in-place' : 'clone')!;
    expect(report).toMatchObject({ revision: 1_520, coveredUntil: at(4), behind: { revisions, seconds } });
    expect(describeReport(report)).toContain(
      `Restored revision 1520, with all writes before ${at(4)}, with 7 keys`,
    );
    expect(describeReport(report)).toContain(words);
  },
);
