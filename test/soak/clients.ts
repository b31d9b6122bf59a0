import { clientUrl } from '../../contracts/etcd/addresses.ts';
import type { TenantDocument } from '../../lambdas/api-kit/tenant-document.ts';
import { dnsTtlSeconds } from '../../lambdas/features/3-maintenance/membership/plan/clients.ts';
import { issueCredentials } from '../e2e/support/cloud/clients.ts';
import type { TestCloud } from '../e2e/support/cloud/cloud.ts';
import { type Load, startLoadOn } from '../e2e/support/load/load.ts';
import { addressesOf } from './dns.ts';

/** About 65 requests a second in all, which leaves the processor to etcd and the control plane. */
export const workload = { prefix: 'soak/', perSecond: 20, hotKeys: 3, hotPauseMs: 200 };

export const ledgerKey = (number: number): string => `${workload.prefix}n/${number}`;

/** Starts the clients. They know only the tenant's DNS name, and their resolver keeps each answer for its full TTL. */
export async function startClients(cloud: TestCloud, { tenantId, dnsName }: TenantDocument): Promise<Load> {
  let cached = { urls: [] as string[], expiresAt: 0 };
  return startLoadOn(
    {
      name: tenantId,
      credentials: await issueCredentials(cloud, tenantId, 'root', 24 * 3600),
      async found() {
        if (Date.now() >= cached.expiresAt) {
          const urls = addressesOf(cloud.stateDir, dnsName).map(clientUrl);
          cached = { urls, expiresAt: Date.now() + dnsTtlSeconds * 1000 };
        }
        return cached.urls;
      },
      // A run that passes ends with all members healthy. After a missed deadline, the others still show what was lost.
      voters: async () =>
        (await cloud.tenant(tenantId)).members
          .filter(({ role, healthy }) => role === 'voting' && healthy)
          .map((member) => member.clientUrl!),
      close() {},
    },
    workload,
  );
}
