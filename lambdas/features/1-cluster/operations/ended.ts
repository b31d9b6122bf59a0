import type { Operation } from '../../../model/operation.ts';

/** The operation's item, closed. A step that was still running gets the same outcome. */
export function ended(
  operation: Operation,
  state: 'succeeded' | 'failed',
  message: string,
  now: Date,
): Operation {
  const at = now.toISOString();
  const outcome = state === 'failed' ? ('failed' as const) : ('done' as const);
  const steps = operation.steps.map((step) =>
    step.outcome === 'running' ? { ...step, outcome, endedAt: at } : step,
  );
  return { ...operation, state, message, steps, updatedAt: at, endedAt: at };
}
