import pMap from 'p-map';
import { isKeptAt } from '../../contracts/api/backups/kept-at.ts';
import type { Api } from '../deployment/api.ts';
import { unlessCliError } from '../system/errors.ts';

const requestsAtOnce = 5;

/** The MiB of each tenant's kept snapshots. A tenant whose backups cannot be listed has no entry. */
export async function readKeptSizes(
  api: Api,
  tenants: readonly { readonly tenantId: string }[],
  now: Date,
): Promise<Map<string, number>> {
  const sizes = new Map<string, number>();
  const read = async ({ tenantId }: { readonly tenantId: string }): Promise<void> => {
    const list = await api.call('listBackups', { tenantId }).catch(unlessCliError);
    const kept = list?.backups.filter((backup) => isKeptAt(backup, now));
    if (kept) sizes.set(tenantId, Math.ceil(kept.reduce((sum, { bytes }) => sum + bytes, 0) / 2 ** 20));
  };
  await pMap(tenants, read, { concurrency: requestsAtOnce });
  return sizes;
}
