import type { MemberSample } from '../../client/api/documents.ts';
import type { TopDocument } from '../../client/text/data/documents.ts';
import { unlessCliError } from '../system/errors.ts';
import type { DataContext } from './backups.ts';

/** Each member logs a sample every 10 s, which takes some seconds to arrive. */
const samplesMs = 60_000;
const maxPages = 10;

/** The figures of a tenant that its backups do not have. `top` is useful without them, so a refusal gives null. */
export async function totalsOf(
  context: DataContext,
  tenantId: string,
): Promise<Pick<TopDocument, 'database' | 'leases' | 'watchers'>> {
  const [tenant, samples = []] = await Promise.all([
    context.api.call('getTenant', { tenantId }).catch(unlessCliError),
    recentSamples(context, tenantId).catch(unlessCliError),
  ]);
  const isMember = (name: string) => tenant?.members.some((member) => member.name === name) ?? true;
  const newest = [...new Map(samples.map((sample) => [sample.member, sample])).values()].filter(
    ({ member }) => isMember(member),
  );
  const usage = tenant?.usage;
  return {
    database: usage
      ? {
          at: usage.at,
          sizeBytes: usage.sizeBytes,
          inUseBytes: usage.inUseBytes,
          quotaBytes: usage.quotaBytes,
        }
      : null,
    // Every member has all leases, but only its own watchers.
    leases: samples.findLast(({ leases }) => leases !== undefined)?.leases ?? null,
    watchers: newest.length === 0 ? null : newest.reduce((sum, { watchers }) => sum + watchers, 0),
  };
}

/** Oldest first. */
async function recentSamples({ api, world }: DataContext, tenantId: string): Promise<MemberSample[]> {
  const since = new Date(world.now().getTime() - samplesMs).toISOString();
  const samples: MemberSample[] = [];
  let cursor: string | undefined;
  for (let pages = 0; pages < maxPages; pages += 1) {
    const page = await api.call('getMemberMetrics', { tenantId, query: { since, cursor } });
    samples.push(...page.items);
    cursor = page.cursor;
    if (cursor === undefined) break;
  }
  return samples;
}
