// The tenant's record can go back in time: the DynamoDB table may be restored to an earlier point, or rebuilt from the
// copy of the record in the backup bucket (the descriptor). These checks protect against that.

import { waitForRecord } from '../../../../engine/decide.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import { waitForTaskList } from '../../../../engine/waits.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { amendedState, descriptorState } from '../../../2-records/backup/descriptor.ts';
import { isPassLost } from '../../../2-records/backup/plan/turn.ts';
import { whyRecordIsOutdated } from '../outdated-record.ts';

/** Blocks all replacements while the record is older than the cluster. */
export function blockIfOutdated(tenant: TenantRecord, observation: Observation): Decision<never> | undefined {
  const why = whyRecordIsOutdated(tenant, observation);
  if (why === undefined) return undefined;
  const reason = `${why}. The record may be older than the cluster, so nothing is stopped or replaced. Repair it with "nanny rebuild ${tenant.tenantId}", or stop the unknown tasks with "aws ecs stop-task" if they are not needed`;
  return { kind: 'blocked', reason, recheckSeconds: 5 };
}

/**
 * Waits until a change can no longer be undone by a restore of the table or a failover. A revocation or an emergency
 * rotation of the CA reports success only after that. No member may run that the record does not know, and the descriptor
 * must include the change.
 *
 * @param what the change, for the wait message
 * @param since when the change was made
 * @returns undefined when the change is final
 */
export function waitUntilFinal(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { what, since }: { readonly what: string; readonly since: string | undefined },
): Decision<'call-for-backup'> | undefined {
  if (!observation.allTasks) return waitForTaskList(observation);
  const outdated = blockIfOutdated(tenant, observation);
  if (outdated) return outdated;

  // If the record has gone back in time, the newer descriptor is kept, and only its certificate state is amended.
  const saved = tenant.descriptor?.state;
  if (saved === descriptorState(tenant) || saved === amendedState(tenant)) return undefined;
  // The backup function writes the descriptor. It is called again if it should have run by now.
  if (isPassLost(tenant, now, since)) return step({ kind: 'call-for-backup' });
  return waitForRecord('wait-for-descriptor', `${what} is being saved in the backup bucket`, 5);
}
