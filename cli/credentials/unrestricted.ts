// The clients that no user's permissions restrict.

import { rootUser } from '../../contracts/spec/users.ts';
import type { Api } from '../deployment/api.ts';

export const offNote = (tenantId: string): string =>
  `Authentication is off, so every client can do everything. Turn it on: nanny update ${tenantId} --auth on`;

/** The valid certificates with which etcd takes a client for root. */
export async function rootCertificates(api: Api, tenantId: string) {
  const { certificates } = await api.call('listCredentials', { tenantId });
  return certificates.filter(
    ({ user, commonName, withdrawn }) => user === rootUser && commonName !== false && !withdrawn,
  );
}
