// A listing is the record's note of the backups and disks that exist. The old cluster can add to both until it is sealed
// and its tasks have stopped, so a listing can become outdated during a handover.

import { hasEnded } from '../../../../engine/observe/observation.ts';
import type { Listing } from '../../../../model/record/handover.ts';
import { uploadingOf } from '../final-seals.ts';
import { dataMembers } from '../witnesses.ts';
import { isSealed } from './seal.ts';
import type { Situation } from './situation.ts';

/** Whether the old cluster accepts no more writes, so that data which is read from it now is final. */
export const isDataFinal = (situation: Situation): boolean =>
  situation.handover.stage.name === 'verify' && isSealed(situation);

/** The names of the members that have stopped and will upload nothing more. */
export function finishedMembers({ tenant, observation, now }: Situation): string[] {
  const uploading = uploadingOf(tenant, observation, now);
  return dataMembers(tenant)
    .filter((member) => hasEnded(member, observation, now) && !uploading.includes(member))
    .map(({ name }) => name);
}

/** The parts of the recorded listing that are still valid. */
export function currentListing(situation: Situation): Listing | undefined {
  const { listing } = situation.handover;
  // Disks that were copied before the seal may lack the last writes.
  if (listing?.isFinal !== isDataFinal(situation)) return undefined;
  // A member that has stopped since the backups were listed may have uploaded more.
  const { at, isFinal, disks, backups } = listing;
  const areBackupsCurrent = finishedMembers(situation).every((name) => backups?.stopped.includes(name));
  return areBackupsCurrent ? listing : { at, isFinal, ...(disks && { disks }) };
}
