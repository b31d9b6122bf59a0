import { readinessOf } from '../../../client/text/readiness.ts';
import { conditionsOf, type TitledCondition } from '../tenant.ts';
import type { TenantDetails, TenantDocument } from '../types.ts';
import { type Service, serviceOf } from './service.ts';
import { type Todo, todosOf } from './todos.ts';
import { type Work, workOf } from './work.ts';

/** The three answers at the top of a tenant's Overview, and the conditions that they leave out. */
export interface Summary {
  readonly service: Service;
  readonly work: Work;
  readonly todos: readonly Todo[];
  readonly conditions: readonly TitledCondition[];
}

/**
 * A repair updates the members at each step, but the condition only at the next health check. Meanwhile its message may name
 * members that were unhealthy only during an election, and whose cards say otherwise.
 */
const isReplacingUnhealthy = ({ conditions, members }: TenantDocument): boolean =>
  members.some(({ state }) => state !== 'voting') &&
  conditions.some(({ type, reason }) => type === 'AllMembersHealthy' && reason === 'MemberUnhealthy');

/** @param isOutdated the console can no longer read the tenant, so `details` are the last that it got */
export function summaryOf(details: TenantDetails, now: number, isOutdated = false): Summary {
  const { tenant } = details;
  const [service, todos] = [serviceOf(tenant), todosOf(tenant)];
  const statesQuorum = service.state === 'at-risk' || readinessOf(tenant).reason === 'QuorumLost';
  const stated = [
    'Ready',
    statesQuorum && 'QuorumSafe',
    isReplacingUnhealthy(tenant) && 'AllMembersHealthy',
    ...todos.map(({ condition }) => condition),
  ];
  const outdated = `The console cannot read the tenant, and shows its last known state: ${service.text}`;
  return {
    service: isOutdated ? { state: 'unknown', title: 'Unknown', text: outdated } : service,
    work: workOf(details, now),
    todos,
    conditions: conditionsOf(tenant).filter(({ type }) => !stated.includes(type)),
  };
}
