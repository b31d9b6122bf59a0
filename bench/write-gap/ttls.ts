import { ListServicesCommand, ServiceDiscoveryClient } from '@aws-sdk/client-servicediscovery';
import * as z from 'zod';
import type { TestCloud } from '../../test/e2e/support/cloud/cloud.ts';

export interface Ttls {
  readonly ttlMs: number;
  /** For an answer without addresses. */
  readonly negativeTtlMs: number;
}

const soaSchema = z.object({
  Properties: z.object({ DnsProperties: z.object({ SOA: z.object({ TTL: z.coerce.number() }) }) }),
});

/**
 * The TTLs that Route 53 would state for a tenant's name: that of its Cloud Map service, and for empty answers that of
 * the namespace's SOA record. The local cloud publishes addresses in a hosts file, which has no TTLs.
 */
export async function ttlsOf({ cloud }: TestCloud, tenantId: string): Promise<Ttls> {
  const { url: endpoint, region, credentials, registry } = cloud;
  const client = new ServiceDiscoveryClient({ endpoint, region, credentials });
  const { Services } = await client.send(new ListServicesCommand({})).finally(() => client.destroy());
  const ttl = Services?.find(({ Name }) => Name === tenantId)?.DnsConfig?.DnsRecords?.[0]?.TTL;
  if (ttl === undefined) throw new Error(`Cloud Map has no TTL for ${tenantId}.`);
  const [namespace] = registry.resourcesOfType('AWS::ServiceDiscovery::PrivateDnsNamespace');
  const soa = soaSchema.parse(namespace?.properties).Properties.DnsProperties.SOA;
  return { ttlMs: ttl * 1000, negativeTtlMs: soa.TTL * 1000 };
}
