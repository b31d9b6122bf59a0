import { type Decision, step } from '../../../engine/step.ts';
import type { PublishStep } from '../../../engine/step-sets.ts';
import { isStarting } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import type { Observation } from '../../../observe/observation.ts';
import { handoverOf } from '../../handover/state.ts';
import { isPublished } from '../dns-records.ts';
import { publishRecords } from './records.ts';

/**
 * The end of a create, a restore in place and a wake, whose new cluster has formed. If Cloud Map fails, a repair takes
 * over until the name resolves (`publishing`), because clients may already write through some of its DNS records.
 *
 * @returns undefined when the operation has succeeded
 */
export function publishCluster(
  tenant: TenantRecord,
  observation: Observation,
): Decision<PublishStep> | undefined {
  if (handoverOf(tenant) !== undefined) {
    const message = 'The new cluster was lost before all its DNS records were added. It is being recovered';
    return step({ kind: 'close-operation', failed: true, message });
  }
  const { remediation, observedGeneration, generation } = tenant;
  const publish =
    isStarting(tenant) || observedGeneration < generation ? step({ kind: 'publish' }) : undefined;
  if (isPublished(tenant) && (remediation !== undefined || publish === undefined)) return publish;
  const problem = observation.unread?.names;
  if (problem !== undefined && remediation === undefined)
    return step({ kind: 'begin-remediation', reason: `the DNS records could not be changed (${problem})` });
  return publishRecords(tenant, observation) ?? publish;
}
