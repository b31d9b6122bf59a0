// What the record keeps of the users that a nanny has found in etcd.

import {
  type EtcdUser,
  type EtcdUsers,
  type Grant,
  grantsFor,
  grantsIn,
  grantTypes,
  isSameGrant,
  marks,
  ownRoleOf,
  ownRolePrefix,
  prefixOf,
  textOfKey,
} from '../../../../contracts/etcd/users.ts';
import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import { type Permissions, rootUser, type Users } from '../../../../contracts/spec/users.ts';
import { maxMarks, maxOthersBytes, type OtherAccess } from '../../../model/record/users.ts';

/** The grants that a spec can state. */
export function permissionsIn(grants: readonly Grant[]): Permissions {
  const prefixesOf = (wanted: number) =>
    grants.flatMap((grant) => (grant.type === wanted ? (prefixOf(grant) ?? []) : []));
  const [read, write] = [prefixesOf(grantTypes.read), prefixesOf(grantTypes.readWrite)];
  return { ...(read.length > 0 && { read }), ...(write.length > 0 && { write }) };
}

const maxShown = 10;
/** Root chooses names and keys freely, and they are shown in terminals. */
const shortened = (text: string): string =>
  (text.length > 100 ? `${text.slice(0, 100)}...` : text).replace(/\p{C}/gu, '?');
const firstOf = (texts: readonly string[]): string[] =>
  texts.length > maxShown ? [...texts.slice(0, maxShown), `${texts.length - maxShown} more`] : [...texts];

function grantText(grant: Grant): string {
  const quoted = (key: string) => JSON.stringify(shortened(textOfKey(key)));
  const [verb, key, prefix] = [
    ['reads', 'writes', 'reads and writes'][grant.type],
    quoted(grant.key),
    prefixOf(grant),
  ];
  if (prefix !== undefined) return `${verb} ${prefix === '' ? 'all keys' : key}`;
  if (grant.rangeEnd === '') return `${verb} the key ${key}`;
  return `${verb} the keys from ${key}${grant.rangeEnd === '\0' ? '' : ` to before ${quoted(grant.rangeEnd)}`}`;
}

/** Users of the spec come first, because they would look restricted otherwise. Administrators are next. */
function othersIn(found: EtcdUsers, inSpec: ReadonlyMap<string, Permissions>): OtherAccess[] {
  const grantsOf = grantsIn(found);
  const rank = ({ name, roles }: EtcdUser) => 2 * Number(inSpec.has(name)) + Number(roles.includes(rootUser));
  return found.users
    .filter(({ name }) => name !== rootUser)
    .sort((a, b) => rank(b) - rank(a))
    .flatMap(({ name, roles: held }) => {
      const stated = grantsFor(inSpec.get(name) ?? {});
      const roles = held
        .filter((role) => role !== ownRoleOf(name))
        .sort((a, b) => Number(b === rootUser) - Number(a === rootUser));
      const grants = grantsOf(held).filter((grant) => !stated.some((other) => isSameGrant(grant, other)));
      if (inSpec.has(name) && roles.length + grants.length === 0) return [];
      const access = firstOf([...new Set(grants.map(grantText))]);
      return { name: shortened(name), roles: firstOf(roles.map(shortened)), access };
    });
}

function marksIn({ users, roles }: EtcdUsers, inSpec: ReadonlyMap<string, Permissions>): number[] {
  return [
    ...users.flatMap((user) => [
      ...(inSpec.has(user.name) ? [] : [marks.user(user), marks.password(user)]),
      ...user.roles.filter((role) => role !== ownRoleOf(user.name)).map((role) => marks.role(user, role)),
    ]),
    ...roles
      .filter(({ name }) => !name.startsWith(ownRolePrefix))
      .flatMap(({ name, grants }) => grants.map((grant) => marks.grant(name, grant))),
  ];
}

/** The fields of `applied` that describe what the spec does not. */
export function summaryOf(found: EtcdUsers, users: Users) {
  const inSpec = new Map(Object.entries(users));
  const all = othersIn(found, inSpec);
  let length = 0;
  const others = all.filter((entry) => {
    length += Buffer.byteLength(JSON.stringify(entry));
    return length <= maxOthersBytes;
  });
  const withoutLogin = found.users.filter(
    ({ name, passwordHash }) => inSpec.has(name) && passwordHash === '',
  );
  const marked = marksIn(found, inSpec);
  return {
    others,
    ...(all.length > others.length && { unlisted: all.length - others.length }),
    withoutLogin: withoutLogin.map(({ name }) => fnv1a(name)),
    ...(marked.length <= maxMarks && { marks: marked }),
  };
}
