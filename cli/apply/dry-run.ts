import type { Answer } from '../../client/api/request.ts';
import { maxDryRunChanges } from '../../contracts/api/requests/limits.ts';
import type { Api } from '../deployment/api.ts';
import type { JobContext } from '../deployment/job.ts';
import { type Mistake, maxSpecBytes, type PlannedChange } from './plan.ts';
import type { Stated } from './read.ts';

export type Verdict = Answer<'DryRun'>['changes'][number];

/** Asks the API what it would answer to each step, after those before it. */
export async function verdictsOn(
  { progress }: Pick<JobContext, 'progress'>,
  api: Api,
  steps: readonly PlannedChange[],
): Promise<Verdict[]> {
  const verdicts: Verdict[] = [];
  let earlier: Answer<'DryRun'>['sum'] | undefined;
  for (const changes of inBatches(steps.map(changeOf))) {
    if (earlier !== undefined) progress(`Checked ${verdicts.length} of ${steps.length} changes`);
    const answer = await api.call('dryRun', { body: { changes, ...(earlier && { earlier }) } });
    verdicts.push(...answer.changes);
    earlier = answer.sum;
  }
  return verdicts;
}

const changeOf = ({ tenantId, action, requests: [spec = {}, laterSpec] }: PlannedChange) => ({
  tenantId,
  action: action === 'create' ? ('create' as const) : ('change' as const),
  spec,
  ...(laterSpec && { laterSpec }),
});

function inBatches<T>(changes: readonly T[]): T[][] {
  const batches: T[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const change of changes) {
    const size = Buffer.byteLength(JSON.stringify(change)) + 1;
    if (bytes + size > maxSpecBytes || batches.at(-1)?.length === maxDryRunChanges) {
      batches.push([]);
      bytes = 0;
    }
    batches.at(-1)!.push(change);
    bytes += size;
  }
  return batches;
}

export const mistakesIn = (verdicts: readonly Verdict[], stated: ReadonlyMap<string, Stated>): Mistake[] =>
  verdicts.flatMap(({ tenantId, refusal }) => {
    if (refusal === undefined) return [];
    const { code, detail, problems } = refusal;
    return (problems ?? [detail]).map((reason) => ({ entry: stated.get(tenantId)!, code, reason }));
  });
