/** The actions on etcd users. */

import { requestFor } from '../../client/api/request.ts';
import { permissionProblems } from '../../contracts/api/requests/new-values.ts';
import { meaningOfPermissions, type Permissions } from '../../contracts/spec/users.ts';
import type { Action, Plan, Values } from './actions.ts';
import type { Field } from './fields.ts';

const writePrefixes = (prefixes: readonly string[] = []): string =>
  prefixes.map((prefix) => (/^[^\s,"]+$/.test(prefix) ? prefix : JSON.stringify(prefix))).join(', ');

/** A JSON string, or any other word. */
const prefixPattern = /("(?:[^"\\\p{Cc}]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*")(?![^\s,])|[^\s,]+/gu;

const readPrefixes = (text = ''): string[] =>
  [...text.matchAll(prefixPattern)].map(([word, quoted]) => (quoted ? JSON.parse(quoted) : word));

function prefixesField(name: keyof Permissions, label: string, held: Permissions): Field {
  const check = (text: string) => {
    const [problem] = permissionProblems('', { [name]: readPrefixes(text) }, held);
    return problem && `A prefix ${problem.message}.`;
  };
  return { name, label, kind: 'text', value: writePrefixes(held[name]), check, isAlwaysSent: true };
}

const permissionFields = (held: Permissions): Field[] => [
  {
    ...prefixesField('write', 'Prefixes to read and write', held),
    hint: 'For example /app/, /locks/. Enter "" for all keys. Quote a prefix that has a space or a comma.',
  },
  prefixesField('read', 'Prefixes to read only', held),
];

const permissionsIn = (values: Values) =>
  meaningOfPermissions({ read: readPrefixes(values.read), write: readPrefixes(values.write) });

function optionsFor({ read, write }: Required<Permissions>): [Permissions, string[]] {
  if (write.includes('')) return [{ write: [''] }, ['--all-keys']];
  if (write.length === 0 && read.includes('')) return [{ read: [''] }, ['--read-only']];
  if (write.length + read.length === 0) return [{ write: [] }, ['--no-keys']];
  // By itself, --read-prefix would add to the user's permissions.
  if (write.length === 0)
    return [{ read }, ['--read-only', ...read.flatMap((prefix) => ['--prefix', prefix])]];
  return [
    { write, ...(read.length > 0 && { read }) },
    [
      ...write.flatMap((prefix) => ['--prefix', prefix]),
      ...read.flatMap((prefix) => (prefix === '' ? ['--read-all'] : ['--read-prefix', prefix])),
    ],
  ];
}

function changeUser(
  tenantId: string,
  user: string,
  permissions: Permissions | null,
  verb: string,
  options: string[] = [],
): Plan {
  const users = { [user]: permissions };
  return {
    call: requestFor('changeUsers', { tenantId, body: { users } }),
    wish: { tenantId, body: { action: 'users', users } },
    words: ['user', verb, tenantId, user, ...options],
  };
}

function planUser(tenantId: string, user: string, values: Values): Plan {
  const [permissions, options] = optionsFor(permissionsIn(values));
  return changeUser(tenantId, user, permissions, 'set', options);
}

const common = {
  request: 'update',
  staysOnTab: true,
  notice: ({ spec }) =>
    spec.auth === 'off'
      ? 'Authentication is off, so every client can do everything, whatever its user.'
      : null,
} satisfies Partial<Action>;

export const addUser: Action = {
  ...common,
  id: 'add-user',
  title: 'Add user',
  description:
    'While authentication is on, a certificate with this name has only these permissions, and cannot administer the cluster.',
  fields: () => [
    { name: 'user', label: 'User', kind: 'text', isRequired: true, sentAs: 'users' },
    ...permissionFields({}),
  ],
  plan: (tenantId, values) => planUser(tenantId, values.user?.trim() ?? 'USER', values),
};

export const editUser = (user: string, permissions: Permissions): Action => ({
  ...common,
  id: 'edit-user',
  title: `Edit user ${user}`,
  description: 'Replaces the permissions of the user. Its certificates and its password stay valid.',
  fields: () => permissionFields(permissions),
  plan: (tenantId, values) => planUser(tenantId, user, values),
});

export const removeUser = (user: string): Action => ({
  ...common,
  id: 'remove-user',
  title: `Remove user ${user}`,
  description: 'Its certificates and its password lose all keys, and its open watches end.',
  plan: (tenantId) => changeUser(tenantId, user, null, 'remove'),
});
