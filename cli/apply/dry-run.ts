import pMap from 'p-map';
import { routes } from '../../client/api/generated/routes.ts';
import type { Answer } from '../../client/api/request.ts';
import { successorOf } from '../../contracts/api/migration/departure.ts';
import { maxDryRunChanges } from '../../contracts/api/requests/limits.ts';
import type { Api } from '../deployment/api.ts';
import type { JobContext } from '../deployment/job.ts';
import { CliError, unlessCliError } from '../system/errors.ts';
import { type Mistake, maxSpecBytes, type PlannedChange } from './plan.ts';
import type { Stated } from './read.ts';

export type Verdict = Answer<'DryRun'>['changes'][number];

/**
 * Asks the API what it would answer to each step, after those before it. The dry run has a route of its own, so a deployment
 * that does not know it cannot take it for a change.
 */
export async function verdictsOn(
  { progress }: Pick<JobContext, 'progress'>,
  api: Api,
  steps: readonly PlannedChange[],
): Promise<Verdict[]> {
  const verdicts: Verdict[] = [];
  let earlier: Answer<'DryRun'>['sum'] | undefined;
  for (const changes of inBatches(steps.map(changeOf))) {
    if (earlier !== undefined) progress(`Checked ${verdicts.length} of ${steps.length} changes`);
    const answer = await api
      .call(routes.dryRun({ body: { changes, ...(earlier && { earlier }) } }))
      .catch((error: unknown) => {
        if (error instanceof CliError && error.code === 'not-found') return undefined;
        throw error;
      });
    if (answer === undefined) {
      progress(
        'Warning: this deployment is too old to check changes in advance, so it may still refuse some. Upgrade it.',
      );
      return pMap(steps, (step) => verdictOnName(api, step), { concurrency: 8 });
    }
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

/** Release 0.7 tells only whether the last tenant of a name has moved. */
async function verdictOnName(api: Api, { tenantId, action }: PlannedChange): Promise<Verdict> {
  if (action !== 'create') return { tenantId };
  const movedTo = await api
    .call(routes.getTenant({ tenantId }))
    .then(successorOf, (error: CliError) => unlessCliError(error) ?? error.movedTo);
  return { tenantId, ...(movedTo && { movedTo }) };
}

export const mistakesIn = (verdicts: readonly Verdict[], stated: ReadonlyMap<string, Stated>): Mistake[] =>
  verdicts.flatMap(({ tenantId, refusal }) => {
    if (refusal === undefined) return [];
    const { code, detail, problems } = refusal;
    return (problems ?? [detail]).map((reason) => ({ entry: stated.get(tenantId)!, code, reason }));
  });
