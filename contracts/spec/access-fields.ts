import * as z from 'zod';
import { field } from './spec-field.ts';
import { meaningOfUsers, userLimits, usersSchema } from './users.ts';

const namesShown = 8;

/** The fields of the spec that say who may use the data. lambdas/features/1-cluster/users applies them to etcd. */
export const accessFields = {
  auth: field(z.enum(['on', 'off']), {
    default: 'on',
    formerDefault: 'off',
    change: 'update',
    dialog: 'access',
    about:
      "etcd's authentication. With `off`, every client certificate can use all keys and administer the cluster. For an imported or migrated tenant with `clientCas`, the default is `off`. Data that has authentication on keeps it. See [Access control](../guides/access-control.md#etcd-users-and-roles).",
    flags: [
      {
        flag: '--auth <state>',
        form: 'text',
        help: "etcd's authentication: on, or off to make every client an administrator",
        label: 'Authentication',
      },
    ],
    line: 'Access',
    show: (auth) => (auth === 'on' ? 'authentication on' : 'authentication off'),
  }),
  users: field(usersSchema, {
    meaning: meaningOfUsers,
    default: {},
    defaultText: 'none',
    change: 'update',
    dialog: 'access',
    about: `Up to ${userLimits.count} etcd users, each with up to ${userLimits.prefixes} prefixes to \`read\`, and to \`write\` and read: \`{"app": {"write": ["/app/"]}}\`. The prefix \`""\` means all keys. A request replaces the [declared users](../guides/tenants-as-code.md#users), and keeps those that certificates or \`nanny user set\` have created.`,
    flags: [],
    line: 'Users',
    quiet: true,
    show(users) {
      const names = Object.keys(users).sort();
      const more = names.length > namesShown ? ` and ${names.length - namesShown} more` : '';
      return `${names.slice(0, namesShown).join(', ')}${more}` || 'none';
    },
  }),
};

/** Whoever may change one of these fields can read all data. */
export const dataAccessFields = ['clientCas', 'auth', 'users'] as const;
