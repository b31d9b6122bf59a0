import { keysOf } from '../../../node-image/src/support/backup-cluster.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { rootClient } from './tenant-users.ts';

/** Every key of a tenant, read from one of its members. */
export async function keysIn(cloud: TestCloud, tenantId: string): Promise<string[]> {
  const client = await rootClient(cloud, tenantId);
  try {
    return await keysOf(client);
  } finally {
    client.close();
  }
}
