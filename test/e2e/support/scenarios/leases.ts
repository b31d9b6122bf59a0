import { expect } from 'vitest';
import type { TestCloud } from '../cloud/cloud.ts';
import { rootClient } from './tenant-users.ts';

const ttl = '3600';

export interface HeldLease {
  readonly id: string;
  readonly key: string;
  readonly revision: number;
}

/** Grants a lease and attaches a key to it, as a lock does. */
export async function grantWithKey(cloud: TestCloud, tenantId: string, key: string): Promise<HeldLease> {
  const client = await rootClient(cloud, tenantId);
  try {
    const { id } = await client.call('leaseGrant', { ttl });
    const { header } = await client.call('put', {
      key: Buffer.from(key),
      value: Buffer.from('held'),
      lease: id,
    });
    return { id, key, revision: Number(header!.revision) };
  } finally {
    client.close();
  }
}

/** The holder cannot keep its lease alive, and the key belongs to another lease with the same TTL. That one is then revoked. */
export async function expectReissued(
  cloud: TestCloud,
  tenantId: string,
  { id, key }: HeldLease,
): Promise<void> {
  const client = await rootClient(cloud, tenantId);
  const read = async () => (await client.call('range', { key: Buffer.from(key) })).kvs;
  try {
    expect((await client.call('leaseKeepAlive', { id })).ttl).toBe('0');
    const [found] = await read();
    expect((await client.call('leaseTimeToLive', { id: found!.lease })).grantedTtl).toBe(ttl);
    await client.call('leaseRevoke', { id: found!.lease });
    expect(await read()).toEqual([]);
  } finally {
    client.close();
  }
}
