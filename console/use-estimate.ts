import { useRef } from 'preact/hooks';
import { api } from './client.ts';
import { usePoll, useSettled } from './hooks.ts';
import { planRestore } from './model/actions.ts';
import { withoutOptions } from './model/form-errors.ts';
import type { Estimate } from './model/types.ts';

export const revisionField = { name: 'to', label: 'Revision' };

/**
 * Keeps the estimate of a restore in place up to date, because clients may go on writing.
 * @param to undefined while there is nothing to estimate
 */
export function useEstimate(tenantId: string, to: string | undefined, everyMs: number) {
  const target = useSettled(to);
  const read = async (): Promise<Estimate | undefined> => {
    if (target === undefined) return undefined;
    // A suspect backup is estimated too, so that the page can explain it and offer to accept it.
    const { call } = planRestore(tenantId, target, '', { dryRun: true, acceptSuspect: true });
    return (await api.call(call)).estimate;
  };
  const { data, problem } = usePoll(`estimate ${tenantId} ${target}`, read, {
    minMs: everyMs,
    maxMs: everyMs,
  });
  return {
    estimate: problem ? undefined : data,
    problem: problem && withoutOptions(problem, [revisionField]),
  };
}

/** Whether the number of lost revisions has grown since the first estimate that this component got. */
export function useIsGrowing(estimate: Estimate | undefined): boolean {
  const first = useRef<number>(undefined);
  const revisions = estimate?.lost?.revisions;
  first.current ??= revisions;
  return revisions !== undefined && revisions > first.current!;
}
