import { expect, test } from 'vitest';
import { withoutGap } from '../../../../lambdas/features/3-maintenance/repair/gap.ts';
import { ago, lostQuorum, now } from '../../safety/lost-quorum.ts';

test('a loss of quorum is confirmed again after a time in which the cluster was not observed', () => {
  const lost = lostQuorum({ quorumLostSince: ago(600), idleSince: ago(600) });
  const dueFor = (seconds: number) =>
    withoutGap({ ...lost, schedule: { nextCheckAt: ago(seconds) } }, now).remediation!;
  expect(dueFor(10)).toEqual(lost.remediation);
  expect([dueFor(590).quorumLostSince, dueFor(590).idleSince]).toEqual([now.toISOString(), undefined]);
});
