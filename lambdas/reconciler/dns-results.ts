import { withDnsResult } from '../features/1-cluster/dns/dns-records.ts';
import type { DnsResult } from '../model/dns-change.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Observer } from './observe.ts';
import type { Pass } from './pass.ts';

/**
 * Saves the results of Cloud Map's operations. After a failure the observer reports Cloud Map as unavailable for a few
 * seconds, so the plan does other work first and then repeats the change.
 *
 * @param tenant the record whose operations were observed
 */
export async function saveDnsResults(
  { deps, held, journal }: Pass,
  tenant: TenantRecord,
  results: Readonly<Record<string, DnsResult>>,
  observer: Pick<Observer, 'forget' | 'namesFailed'>,
): Promise<void> {
  const now = deps.clock.now();
  const entries = Object.entries(results).sort(([a], [b]) => (a < b ? -1 : 1));
  const operationOf = ({ dns }: TenantRecord, name: string) => dns?.changes?.[name]?.operation?.id;
  await held.save((stored) =>
    entries
      .filter(([name]) => operationOf(stored, name) === operationOf(tenant, name))
      .reduce((record, [name, result]) => withDnsResult(record, name, result, now), stored),
  );
  observer.forget('names');
  for (const [state, verb] of [
    ['registered', 'Added'],
    ['deregistered', 'Removed'],
  ]) {
    const names = entries.flatMap(([name, result]) => (result.state === state ? name : []));
    if (names.length > 0) journal.event('done', `${verb} DNS records: ${names.join(', ')}.`);
  }
  for (const [name, result] of entries) {
    if (result.state !== 'failed') continue;
    const problem = `Cloud Map failed to change the DNS record of ${name}: ${result.problem}`;
    observer.namesFailed(problem);
    if (tenant.dns?.changes?.[name]?.failure === undefined) journal.event('seen', problem, { member: name });
  }
}
