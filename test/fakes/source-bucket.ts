import { deltaName } from '../../contracts/backup/keys.ts';
import { receiptKey } from '../../contracts/backup/receipt.ts';
import { ulidOf } from '../../contracts/lib/ulid.ts';
import { caKeyKey } from '../../lambdas/features/2-records/backup/descriptor.ts';
import { createWorld } from '../lambdas/api/world.ts';
import { InMemoryDescriptors } from './in-memory-descriptors.ts';

/** Another deployment's bucket with the tenant `acme`: a full snapshot at revision 10, and deltas up to revision 30. */
export async function createSource() {
  const old = createWorld();
  const { clock } = old.deps;
  await old.send('PUT', '/v1/tenants/acme', {
    spec: { dnsNames: ['etcd.example.com'], labels: { tier: 'gold' } },
  });
  const created = await old.finishCreation('acme');
  await old.send('POST', '/v1/tenants/acme/credentials', { user: 'app' });
  const since = clock.now().toISOString();
  const withdrawn = { number: 1, since, certificates: { ab: '2030-01-01T00:00:00.000Z' } };
  const tenant = { ...created, pki: { ...created.pki!, revoked: withdrawn } };
  const caKey = await old.keyVault.decrypt('acme', 'ca', tenant.pki.caKey);
  const clients = await old.store.listClients('acme');
  const descriptor = { formatVersion: 1, writtenAt: since, tenant, tombstones: [], backups: [], clients };
  const descriptors = new InMemoryDescriptors();
  await descriptors.put(descriptor, undefined);
  await descriptors.putCaKey('acme', tenant.pki.caBundle, caKey);

  const keys = new Set<string>([caKeyKey('acme', tenant.pki.caBundle)]);
  const texts = new Map<string, string>();
  const prefix = `${tenant.cell}/acme/1/`;
  const bytes = 1_000;
  const later = () => {
    old.advance(5_000);
    return clock.now();
  };
  const source = {
    tenant,
    descriptor,
    caKey,
    keys,
    texts,
    descriptors,
    objects: {
      list: async (below: string, { after = '', limit = Number.POSITIVE_INFINITY } = {}) =>
        [...keys]
          .filter((key) => key.startsWith(below) && key > after)
          .sort()
          .slice(0, limit)
          .map((key) => ({ key, bytes })),
      exists: async (key: string) => keys.has(key),
      async remove(removed: readonly string[]) {
        for (const key of removed) keys.delete(key);
      },
    },
    documents: {
      read: async (key: string) => (texts.has(key) ? { text: texts.get(key)!, etag: '' } : undefined),
      write: async (key: string, text: string) => void texts.set(key, text),
    },
    addDelta(first: number, last: number, at = later()): void {
      keys.add(`${prefix}delta/${deltaName(first, last, ulidOf(at.getTime(), ''))}`);
    },
    /** @returns the backup's id */
    addFull(revision: number, { object = true, manifest = true, at = later() } = {}): string {
      const [backupId, contentAt] = [ulidOf(at.getTime(), ''), at.toISOString()];
      const key = `${prefix}full/${backupId}.snap`;
      const receipt = { key, member: 'maaaaaaaa', revision, bytes, sha256: 'f'.repeat(64), contentAt };
      keys.add(receiptKey(receipt));
      if (object) keys.add(key);
      const times = { startedAt: contentAt, endedAt: contentAt };
      const more = { backupId, tenantId: 'acme', incarnation: 1, etcdVersion: '3.6.18', reason: 'scheduled' };
      if (manifest) descriptor.backups.unshift({ ...receipt, ...times, ...more });
      return backupId;
    },
  };
  source.addFull(10);
  source.addDelta(11, 20);
  source.addDelta(21, 30);
  return source;
}

export type Source = Awaited<ReturnType<typeof createSource>>;
