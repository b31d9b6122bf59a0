import { createKeyAndRequest } from '../../../contracts/pki/request.ts';
import { type NannyLeafRole, nannyLeafRoles } from '../../../contracts/wire/join.ts';

/** Fresh keys (PKCS#8 PEM, ECDSA P-256) of all leaves and the requests for them. */
export interface LeafKeys {
  readonly keys: Readonly<Record<NannyLeafRole, string>>;
  readonly csrs: Readonly<Record<NannyLeafRole, string>>;
}

export function createLeafKeys(memberName: string): LeafKeys {
  const made = nannyLeafRoles.map((role) => ({ role, ...createKeyAndRequest(`${memberName}-${role}`) }));
  const byRole = (part: 'key' | 'csr') =>
    Object.fromEntries(made.map((leaf) => [leaf.role, leaf[part]])) as Record<NannyLeafRole, string>;
  return { keys: byRole('key'), csrs: byRole('csr') };
}
