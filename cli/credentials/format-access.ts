// Whether a user can run the client of a format, and on which keys. It is decided before anything is issued.

import { type ConnectionFormat, formats } from '../../contracts/api/connection/formats.ts';
import { choosePath, type KeyPath } from '../../contracts/api/connection/key-path.ts';
import { type Permissions, rootUser } from '../../contracts/spec/users.ts';
import type { Api } from '../deployment/api.ts';
import { UsageError, unlessCliError } from '../system/errors.ts';

/** @throws UsageError if the client has to be an administrator (etcd#8458), and the user is not root */
export function requireUserFor(format: ConnectionFormat, user: string): void {
  const { user: usual, compactedBy } = formats[format];
  if (usual !== rootUser || user === rootUser) return;
  const work = compactedBy === 'client' ? 'compacts etcd' : "manages etcd's users";
  throw new UsageError(`${format} ${work}, which only root may do. Use the user root instead of "${user}".`);
}

/**
 * @param permissions those that the request gives the user. Without them, an existing user's own count.
 * @returns undefined if the client's default applies
 * @throws UsageError if the client could not work as this user
 */
export async function keysFor(
  progress: (line: string) => void,
  api: Api,
  tenantId: string,
  format: ConnectionFormat,
  { user, permissions }: { readonly user: string; readonly permissions?: Permissions | undefined },
): Promise<KeyPath | undefined> {
  requireUserFor(format, user);
  const { layout } = formats[format];
  if (layout === undefined || user === rootUser) return undefined;
  const list = permissions ? undefined : await api.call('getUsers', { tenantId }).catch(unlessCliError);
  const access = permissions ?? list?.users.find(({ name }) => name === user);
  if (access === undefined) {
    if (list === undefined)
      progress(`The permissions of "${user}" cannot be read. Check that they cover "${layout.usual}".`);
    return undefined;
  }
  const choice = choosePath(format, layout, user, access);
  if ('problem' in choice) throw new UsageError(choice.problem);
  if (choice.note !== undefined) progress(choice.note);
  return choice.keys;
}
