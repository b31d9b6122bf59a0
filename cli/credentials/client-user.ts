// The etcd user behind a new certificate: its name, its permissions and, for a client without a common name, its login.

import type { TenantDocument } from '../../client/api/documents.ts';
import type { Login } from '../../contracts/api/connection/json-clients.ts';
import { rootHoldersText } from '../../contracts/api/wording/users.ts';
import { fnv1a } from '../../contracts/lib/fnv1a.ts';
import {
  meaningOfPermissions,
  type Permissions,
  permissionsText,
  rootUser,
} from '../../contracts/spec/users.ts';
import type { Api } from '../deployment/api.ts';
import { UsageError, unlessCliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import { type ClientRequest, cacheFolderOf } from './client-files.ts';
import { hashFor, passwordIn, readPassword, savePassword } from './password.ts';
import { offNote, rootCertificates } from './unrestricted.ts';

interface Context {
  readonly world: World;
  readonly progress: (line: string) => void;
}

/** The spec is undefined if the caller may not read the tenant. Authentication then counts as on. */
interface Tenant {
  readonly tenantId: string;
  readonly spec: TenantDocument['spec'] | undefined;
}

/** Clients with other permissions get other names, such as `client-reader-app-1x9k2f`, so that none restricts another. */
export function userNameFor(base: string, permissions: Permissions | undefined): string {
  if (permissions === undefined) return base;
  const { read, write } = meaningOfPermissions(permissions);
  const prefixes = [...read, ...write].filter((prefix) => prefix !== '');
  const words = prefixes[0]?.slice(0, 24).match(/[A-Za-z0-9]+/g) ?? [];
  const hash = prefixes.length === 0 ? [] : [fnv1a(JSON.stringify(prefixes)).toString(36)];
  return [base, ...(write.length === 0 ? ['reader'] : []), ...words, ...hash].join('-');
}

export interface WantedClient {
  readonly user: string;
  readonly ttlSeconds: number;
  readonly commonName: boolean;
  readonly permissions: Permissions | undefined;
  /** For a client without a common name. It takes precedence over `passwordFile`. */
  readonly password?: string | undefined;
  /** These two are absolute paths. */
  readonly passwordFile?: string | undefined;
  readonly out?: string | undefined;
}

/**
 * Runs `issue` with a request that creates the user if need be, and checks that etcd will accept the client.
 * @returns with the result of `issue`, the login of a client without a common name, and the folder that has its password
 */
export async function withEtcdUser<T>(
  context: Context,
  api: Api,
  { tenantId, spec }: Tenant,
  wanted: WantedClient,
  issue: (request: ClientRequest) => Promise<T>,
): Promise<{ readonly issued: T; readonly login?: Login & { readonly folder: string } }> {
  const { user, ttlSeconds, commonName, permissions, out } = wanted;
  const isOn = spec === undefined || spec.auth === 'on';
  const secret = commonName ? undefined : await choosePassword(context, api, { tenantId, spec }, wanted);
  const isSettled = isOn && Object.hasOwn(spec?.users ?? {}, user) && !permissions && !secret;
  const isChecked = isOn && user !== rootUser && !isSettled;
  const passwordHash = isChecked && secret && (await hashFor(api, tenantId, user, secret));
  const etcdUser = {
    ...((isChecked || permissions) && { createUser: 'required' as const }),
    ...(permissions && { permissions }),
    ...(passwordHash && { passwordHash }),
  };
  const issued = await issue({ user, ttlSeconds, commonName, etcdUser });
  if (!isOn) context.progress(offNote(tenantId));
  if (isChecked) await reportUser(context, api, { tenantId, spec }, wanted).catch(unlessCliError);
  if (secret === undefined) return { issued };
  const folder = out ?? cacheFolderOf(api, tenantId, wanted);
  await savePassword(folder, secret);
  return { issued, login: { user, password: secret, isNeeded: isOn, folder } };
}

/** The given password, else the one that an earlier run has saved, else a new one. */
async function choosePassword(
  { world }: Context,
  api: Api,
  { tenantId, spec }: Tenant,
  wanted: WantedClient,
): Promise<string> {
  const { user, passwordFile, out } = wanted;
  if (wanted.password) return wanted.password;
  if (passwordFile !== undefined) return readPassword(passwordFile);
  const cache = cacheFolderOf(api, tenantId, wanted);
  const saved = (await passwordIn(out)) ?? (await passwordIn(cache));
  if (saved !== undefined) return saved;
  if (spec?.auth === 'on' && user === rootUser)
    throw new UsageError(
      'This client logs in with a password, and root has none. Choose another user with --user.',
    );
  const password = world.randomId().replaceAll('-', '');
  // The API may store its hash even if this command is interrupted.
  await savePassword(cache, password);
  return password;
}

async function reportUser(
  { progress }: Context,
  api: Api,
  { tenantId, spec }: Tenant,
  { user, commonName }: WantedClient,
): Promise<void> {
  const { auth, users } = await api.call('getUsers', { tenantId });
  if (auth === 'off') progress(offNote(tenantId));
  const found = users.find(({ name }) => name === user);
  if (found === undefined || found.owner === 'etcd') {
    const password = commonName ? '' : ' and its password, which --password-file must give';
    return progress(`User "${user}" was made in etcd itself, and keeps its permissions${password}.`);
  }
  const isNew = spec !== undefined && !Object.hasOwn(spec.users, user);
  if (isNew) progress(`Created the etcd user "${user}" (${permissionsText(found)}).`);
  if (!found.existsInEtcd) {
    progress(
      `etcd does not have the user "${user}" yet. It gets it once it serves: nanny user list ${tenantId}`,
    );
  }
  // Somebody who restricts a client to some keys expects the other keys to be protected.
  const prefixes = [...found.read, ...found.write];
  if (!isNew || prefixes.length === 0 || found.write.includes('')) return;
  const ofRoot = await rootCertificates(api, tenantId);
  if (ofRoot.length > 0) progress(`Note: ${rootHoldersText(ofRoot)}.`);
}
