import { permissionsText, rootUser } from '../../contracts/spec/users.ts';
import type { Answer } from '../api/request.ts';

export type UserList = Answer<'UserList'>;
export type ListedUser = UserList['users'][number];

/** All that etcd allows the user. The API of release 0.8 reports only `read` and `write`. */
export function accessText({ read, write, roles = [], otherAccess = [] }: ListedUser): string {
  if (roles.includes(rootUser)) return 'administrator, with the role root';
  const own =
    read.length + write.length > 0 || otherAccess.length === 0 ? [permissionsText({ read, write })] : [];
  const granted = roles.length > 0 ? ` (roles: ${roles.join(', ')})` : '';
  return [...own, ...otherAccess].join('; ') + granted;
}

export const passwordText = ({ owner, passwordSalt }: ListedUser): string =>
  owner === 'etcd' ? 'unknown' : passwordSalt ? 'yes' : 'no';
