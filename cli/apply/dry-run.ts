import type { TenantDocument } from '../../client/api/documents.ts';
import type { Answer } from '../../client/api/request.ts';
import { hasPrivateKey, maxDryRunChanges } from '../../contracts/api/requests/limits.ts';
import { isSameValue } from '../../contracts/lib/same-value.ts';
import type { Api } from '../deployment/api.ts';
import type { JobContext } from '../deployment/job.ts';
import { declaredUsersOf } from './export.ts';
import { type Mistake, refuseMistakes } from './mistakes.ts';
import type { Stated } from './read.ts';

export type Verdict = Answer<'DryRun'>['changes'][number];

/** The API's plan for one tenant of the files. */
export interface Step extends NonNullable<Verdict['plan']> {
  readonly tenantId: string;
  readonly entry: Stated;
}

/** As JSON. It leaves room for the rest of a request, which may have 64 KiB. */
const maxSpecBytes = 60_000;
const bytesOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

/** A status lists all users of its time. It removes none, and declares only those that differ from the tenant's. */
export function declaredIn({ spec, isStatus }: Stated, tenant: TenantDocument | undefined): object {
  if (!isStatus || tenant === undefined) return spec as object;
  const { users } = spec as { users?: object };
  const differing = Object.entries(users ?? {}).filter(
    ([name, permissions]) => !isSameValue(permissions, tenant.spec.users[name]),
  );
  return { ...(spec as object), users: { ...declaredUsersOf(tenant), ...Object.fromEntries(differing) } };
}

/** The API would refuse the whole list for one such spec, and a key must not leave this machine. */
function whyNotSent({ spec }: Stated): string | undefined {
  if (hasPrivateKey(JSON.stringify(spec)))
    return 'contains a private key, which was not sent. Keep only the certificate';
  return bytesOf(spec) > maxSpecBytes
    ? `is larger than the limit of ${maxSpecBytes / 1_000} kB for one tenant`
    : undefined;
}

/** Asks the API what each declaration would do, after those before it. @throws CliError for one that cannot be sent */
export async function verdictsOn(
  { progress }: Pick<JobContext, 'progress'>,
  api: Api,
  entries: readonly Stated[],
  tenants: ReadonlyMap<string, TenantDocument>,
): Promise<Verdict[]> {
  refuseMistakes(
    entries.flatMap((entry) => {
      const message = whyNotSent(entry);
      return message ? { entry, code: 'invalid-request', reason: { field: 'spec', message } } : [];
    }),
  );
  const wishes = entries.map((entry) => ({
    tenantId: entry.tenantId,
    action: 'declare' as const,
    spec: declaredIn(entry, tenants.get(entry.tenantId)),
  }));
  const verdicts: Verdict[] = [];
  let earlier: Answer<'DryRun'>['sum'] | undefined;
  for (const changes of inBatches(wishes)) {
    if (earlier !== undefined) progress(`Checked ${verdicts.length} of ${entries.length} tenants`);
    const answer = await api.call('dryRun', { body: { changes, ...(earlier && { earlier }) } });
    verdicts.push(...answer.changes);
    earlier = answer.sum;
  }
  return verdicts;
}

function inBatches<T>(changes: readonly T[]): T[][] {
  const batches: T[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const change of changes) {
    const size = bytesOf(change) + 1;
    if (bytes + size > maxSpecBytes || batches.at(-1)?.length === maxDryRunChanges) {
      batches.push([]);
      bytes = 0;
    }
    batches.at(-1)!.push(change);
    bytes += size;
  }
  return batches;
}

/** @param verdicts in the order of the entries @throws CliError if the API would refuse any */
export function stepsOf(entries: readonly Stated[], verdicts: readonly Verdict[]): Step[] {
  refuseMistakes(
    verdicts.flatMap(({ refusal }, index): Mistake[] => {
      if (refusal === undefined) return [];
      const { code, detail, problems } = refusal;
      return (problems ?? [detail]).map((reason) => ({ entry: entries[index]!, code, reason }));
    }),
  );
  return verdicts.map(({ tenantId, plan }, index) => ({ tenantId, ...plan!, entry: entries[index]! }));
}
