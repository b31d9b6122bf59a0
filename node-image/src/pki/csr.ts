import * as crypto from 'node:crypto';
import { type NannyLeafRole, nannyLeafRoles } from '../../../contracts/wire/join.ts';
import { bitString, der, ecdsaWithSha256, integer, nameOf, sequence } from '../lib/der.ts';

const version0 = integer('0');
const noAttributes = der(0xa0);

/** PKCS#10 request, PEM. The control plane decides the subject; ours only helps people who read the file. */
export function createRequest(key: crypto.KeyObject, name: string): string {
  const publicKey = crypto.createPublicKey(key).export({ type: 'spki', format: 'der' });
  const info = sequence(version0, nameOf(name), publicKey, noAttributes);
  const signature = bitString(crypto.sign('sha256', info, key));
  const lines = sequence(info, ecdsaWithSha256, signature)
    .toString('base64')
    .replace(/.{64}(?=.)/g, '$&\n');
  return `-----BEGIN CERTIFICATE REQUEST-----\n${lines}\n-----END CERTIFICATE REQUEST-----\n`;
}

/** Fresh keys (PKCS#8 PEM, ECDSA P-256) of all leaves and the requests for them. */
export interface LeafKeys {
  readonly keys: Readonly<Record<NannyLeafRole, string>>;
  readonly csrs: Readonly<Record<NannyLeafRole, string>>;
}

export function createLeafKeys(memberName: string): LeafKeys {
  const made = nannyLeafRoles.map((role) => {
    const { privateKey } = crypto.generateKeyPairSync('ec', { namedCurve: 'P-256' });
    return { role, privateKey };
  });
  const byRole = (value: (key: crypto.KeyObject, role: NannyLeafRole) => string) =>
    Object.fromEntries(made.map(({ role, privateKey }) => [role, value(privateKey, role)])) as Record<
      NannyLeafRole,
      string
    >;
  return {
    keys: byRole((key) => key.export({ type: 'pkcs8', format: 'pem' }).toString()),
    csrs: byRole((key, role) => createRequest(key, `${memberName}-${role}`)),
  };
}
