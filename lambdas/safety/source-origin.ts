// The parts of rule S6 that refuse a source for where it comes from, however recent it is.

import { beginningOf } from '../../contracts/api/backups/backup.ts';
import { isDisputed, isOverruled } from '../model/record/consistency.ts';
import { handoverOf } from '../model/record/handover.ts';
import type { Rule } from './rule.ts';

/**
 * While the members' data differs (a dispute), a recovery starts from a copy that is known to be right. An operator may
 * approve another one, except a member's copy that is known to be wrong.
 */
export const clearedSource: Rule = ({ step, tenant }) => {
  const handover = handoverOf(tenant);
  if (step.kind !== 'advance-handover' || step.to !== 'start' || handover?.cause !== 'recover')
    return undefined;
  const from = step.saved?.from ?? handover.seed?.member ?? '';
  if (!isDisputed(tenant, from)) return undefined;

  const acceptedRisks = handover.accepted?.risks ?? [];
  const isAnotherCopyTrusted = isOverruled(tenant, from);
  const isBackup = step.saved?.source.kind === 'backup';
  const isApproved = isAnotherCopyTrusted
    ? isBackup && acceptedRisks.includes('disputed backup')
    : acceptedRisks.includes('dispute');
  return isApproved ? undefined : `the members' data differs, and that of ${from} is not known to be right`;
};

/**
 * A recovery never brings back writes that a restore has rolled back. Each cluster of a tenant is a numbered incarnation.
 * If a restore began incarnation 2 from revision 500 of incarnation 1, a backup of incarnation 1 that reaches revision 700
 * is refused.
 */
export const neverTakenBack: Rule = ({ step, tenant, observation: { catalogue } }) => {
  const handover = handoverOf(tenant);
  if (step.kind !== 'note-sources' || handover === undefined || handover.cause === 'restore')
    return undefined;
  const backup = step.listing.backups?.pin;
  const current = handover.incarnation;
  if (backup === undefined || backup.incarnation >= current) return undefined;
  const origin = catalogue && beginningOf(catalogue.backups, current)?.madeOf;
  if (origin === undefined) return undefined;

  const isPastOrigin =
    backup.incarnation > origin.incarnation ||
    (backup.incarnation === origin.incarnation && backup.expectedRevision > origin.revision);
  return isPastOrigin
    ? `incarnation ${current} began from revision ${origin.revision} of incarnation ${origin.incarnation}: revision ${backup.expectedRevision} of incarnation ${backup.incarnation} was rolled back by a restore`
    : undefined;
};
