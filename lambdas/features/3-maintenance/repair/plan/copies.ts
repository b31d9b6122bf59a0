// If an operator has to choose which copy of the data to keep, each voter uploads a snapshot. `nanny compare` reads these.

import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { type Copy, copiesOf } from '../../../../model/record/consistency.ts';
import type { DisputedCluster } from './dispute-comparison.ts';
import { ageOf } from './slow-leader.ts';

/** A failed upload does not hold up the question to the operator. It is tried again after this time. */
const retryMs = 60_000;

/** @returns undefined if no member has a snapshot to upload */
export function saveCopies({
  tenant,
  observation,
  now,
  view,
}: DisputedCluster): Decision<RepairStep> | undefined {
  const copies = copiesOf(tenant);
  const members = view.voters.flatMap(({ name }) => {
    const { self, refusing } = statusOf(name, tenant, observation) ?? {};
    return (self ?? refusing) && isDue(copies[name], now) ? name : [];
  });
  return members.length > 0 ? step({ kind: 'save-copies', members }) : undefined;
}

const isDue = (copy: Copy | undefined, now: Date): boolean =>
  copy?.problem === undefined ? copy?.saved === undefined : ageOf(copy.at, now) >= retryMs;
