// Gives the leases of a member's data new IDs if that data may lack a write (restore-source/plan/leases.ts). A survivor
// does this while it builds its seed. The snapshot of a member or a disk is made before that is known, so a worker copies
// it. Either way, the new IDs are in the data from which all members start, and in the cluster's first backup.

import { step } from '../../../../engine/step.ts';
import type { Saved } from '../../../../model/record/handover.ts';
import { leasesNotReissued } from '../../../2-records/restore-source/plan/leases.ts';
import { workTowards } from '../../../2-records/restore-source/plan/prepare.ts';
import type { Witness } from '../witnesses.ts';
import { showsCorruption } from './examine-disks.ts';
import { hasSeed } from './member-candidate.ts';
import { isSetAside } from './set-aside.ts';
import { blocked, type Next, type Situation } from './situation.ts';

/** @returns undefined once the survivor has a seed with the right IDs */
export function buildSeed(situation: Situation, witness: Witness, needsNewIds: boolean): Next | undefined {
  const { name } = witness.member;
  const reissueLeases = needsNewIds && !isSetAside(situation, `leases ${name}`);
  const { isOutdated, reissuedLeases } = situation.handover.seed ?? {};
  const hasRightIds = (reissuedLeases !== undefined) === reissueLeases;
  if (hasSeed(situation, witness) && hasRightIds && !isOutdated) return undefined;
  return step({ kind: 'reseed', member: name, ...(reissueLeases && { reissueLeases }) });
}

/** The snapshot of a restore is left as it was prepared. */
export const hasOldLeaseIds = ({ handover }: Situation, { source }: Saved): boolean =>
  handover.cause !== 'restore' && source.reissuedLeases === undefined;

export function reissueLeasesOf(situation: Situation, { source, from }: Saved, zone: string): Next {
  const { tenant, observation, now, handover } = situation;
  const { key, sha256, bytes, revision } = source;
  const progress = workTowards(tenant, observation, now, {
    operationId: handover.operationId,
    zone,
    retryForever: true,
    order: {
      etcdVersion: tenant.spec.version,
      source: { kind: 'full', key, sha256, bytes, revision },
      reissueLeases: true,
    },
  });
  if (progress.kind === 'decision') return progress.decision;
  if (progress.kind === 'failed')
    return step({ kind: 'reject-source', source, problem: progress.failure.problem });
  const { output, reissuedLeases } = progress.result;
  if (output === undefined || reissuedLeases === undefined) return blocked(leasesNotReissued, 300);
  return step({
    kind: 'keep-reissued',
    replaces: key,
    source: { ...source, ...output, reissuedLeases },
    ...(showsCorruption(tenant, from, progress.result) && { hasCorruptAlarm: true }),
  });
}
