import { waitSoon } from '../../../engine/decide.ts';
import { degradedReasonOf } from '../../../engine/phase.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { PublishStep } from '../../../engine/step-sets.ts';
import { isStarting } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import type { Observation } from '../../../observe/observation.ts';
import { handoverOf } from '../../handover/state.ts';
import { alarmRaised } from '../../health/conditions/ready.ts';
import { readyOf } from '../../health/outage.ts';
import { isPropagating } from '../../health/resolved.ts';
import { quorumLoss } from '../../quorum/health-problem.ts';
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
  now: Date,
): Decision<PublishStep> | undefined {
  if (handoverOf(tenant) !== undefined) {
    const message = 'The new cluster was lost before all its DNS records were added. It is being recovered';
    return step({ kind: 'close-operation', failed: true, message });
  }
  const { remediation, observedGeneration, generation } = tenant;
  const isShown = !isStarting(tenant) && observedGeneration >= generation;
  const publish = isShown ? undefined : (awaitService(tenant, observation, now) ?? step({ kind: 'publish' }));
  if (isShown && isPublished(tenant))
    return awaitService(tenant, observation, now) ?? failUnlessServing(tenant);
  if (isPublished(tenant) && remediation !== undefined) return publish;
  const problem = observation.unread?.names;
  if (problem !== undefined && remediation === undefined)
    return step({ kind: 'begin-remediation', reason: `the DNS records could not be changed (${problem})` });
  return publishRecords(tenant, observation) ?? publish;
}

/** New DNS records need time to reach resolvers, and an election takes seconds. A lost quorum needs a recovery at once. */
function awaitService(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Decision<never> | undefined {
  const { status, reason, message } = readyOf(tenant) ?? {};
  const mayPass = status === 'False' && reason !== alarmRaised && isPropagating(tenant, now);
  return mayPass && !quorumLoss(tenant, observation, now)
    ? waitSoon('wait-for-ready', message!, 2)
    : undefined;
}

/** A cluster under an etcd alarm has the data that was asked for and can be read. The result names the alarm. */
function failUnlessServing(tenant: TenantRecord): Decision<PublishStep> | undefined {
  const { status, reason, message } = readyOf(tenant) ?? {};
  if (status !== 'False' || reason === alarmRaised) return undefined;
  const result = `The new cluster has formed with its data, but clients cannot use it. ${message} A repair continues`;
  return step({ kind: 'close-operation', failed: true, message: result });
}

/** Adds to the result of a create, a restore or a wake what a repair still has to do. */
export function withRemainder(tenant: TenantRecord, result: string): string {
  const problem = degradedReasonOf(tenant);
  return problem === undefined
    ? result
    : `${result} The tenant is degraded, and a repair continues: ${problem}.`;
}
