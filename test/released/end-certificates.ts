import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createPki, memberLeafSeconds } from '../../lambdas/adapters/pki/x509-pki.ts';
import { openDynalite } from '../../local/services/dynamodb/dynalite.ts';
import { Keys } from '../../local/services/kms/keys.ts';
import { createLeafKeys } from '../../node-image/src/pki/csr.ts';
import { PkiStore } from '../../node-image/src/pki/store.ts';
import { told } from './unpack.ts';

const account = { accountId: '000000000000', region: 'us-east-1' };

/** Gives members expired certificates, as if the folder had been closed for longer than they last. */
export async function endCertificates(stateDir: string): Promise<void> {
  const issuedAt = new Date(Date.now() - (memberLeafSeconds + 86_400) * 1000);
  const pki = createPki({ clock: { now: () => issuedAt } });
  const vault = new Keys({ ...account, stateDir });
  const authorities = await readAuthorities(stateDir);
  const volumes = join(stateDir, 'ecs', 'volumes');
  for (const { document } of told.tenants) {
    const { tenantId, dnsName, members } = document;
    const { caKey, caBundle } = authorities.get(tenantId)!;
    const { plaintext } = vault.decrypt(Buffer.from(caKey, 'base64'), { tenant: tenantId, purpose: 'ca' });
    const authority = { certificate: caBundle, key: plaintext.toString() };
    for (const { name: memberName, ip } of members) {
      const volume = readdirSync(volumes).find((id) => readdirSync(join(volumes, id)).includes(memberName))!;
      const { keys, csrs } = createLeafKeys(memberName);
      const identity = { tenantId, memberName, ip: ip!, dnsName: dnsName! };
      const leaves = await pki.signMemberLeaves(authority, identity, csrs, caBundle);
      await new PkiStore(join(volumes, volume, memberName)).install(leaves, keys, 'ended');
    }
  }
}

async function readAuthorities(stateDir: string) {
  const table = await openDynalite({ ...account, path: join(stateDir, 'dynamodb') });
  try {
    const [TableName] = (await table.call('ListTables', {})).TableNames as string[];
    const read = async (tenantId: string) => {
      const Key = { PK: { S: `TENANT#${tenantId}` }, SK: { S: 'TENANT' } };
      const { Item } = (await table.call('GetItem', { TableName, Key })) as unknown as StoredAuthority;
      const { caKey, caBundle } = Item.pki.M;
      return [tenantId, { caKey: caKey.S, caBundle: caBundle.S }] as const;
    };
    return new Map(await Promise.all(told.tenants.map(({ document }) => read(document.tenantId))));
  } finally {
    await table.close();
  }
}

interface StoredAuthority {
  readonly Item: {
    readonly pki: { readonly M: Readonly<Record<'caKey' | 'caBundle', { readonly S: string }>> };
  };
}
