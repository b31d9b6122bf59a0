import type { ControllerName } from '../lambdas/model/controller-name.ts';

/**
 * The most invocations that each queue of a cell causes at once. More work waits in the queue, so that one function
 * cannot use up the account's concurrency. `urgent` is the remediate function's second queue, for tenants without quorum.
 */
export const queueConcurrency = {
  create: 20,
  delete: 10,
  sweep: 12,
  scale: 10,
  patch: 10,
  remediate: 15,
  urgent: 10,
  backup: 15,
  restore: 10,
  // CloudWatch takes three writes of alarms a second: more functions at once would only wait for each other.
  alarms: 2,
} as const satisfies Record<ControllerName | 'urgent', number>;

/** The most messages that one invocation takes. A reconcile can be slow, so tenants wait for each other only in a sweep. */
export const batchSizeOf = (queue: keyof typeof queueConcurrency): number => (queue === 'sweep' ? 10 : 1);

/** What a cell sets aside of the account's concurrency, with the setting `reserveConcurrency`. */
export const reservedConcurrency = {
  join: 10,
  remediate: queueConcurrency.remediate + queueConcurrency.urgent,
} as const;
