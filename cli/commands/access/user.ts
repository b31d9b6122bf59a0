import { resolve } from 'node:path';
import { Option } from 'commander';
import { accessText, passwordText } from '../../../client/text/users.ts';
import { allKeys, type Permissions, permissionsText } from '../../../contracts/spec/users.ts';
import { hashFor, readPassword } from '../../credentials/password.ts';
import {
  type PermissionOptions,
  permissionsOf,
  prefixes,
  withPermissionOptions,
} from '../../options/permissions.ts';
import { follow, timeoutOption, type WaitOptions } from '../../options/waiting.ts';
import { table } from '../../output/format.ts';
import { examples, notes } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import { type ConfirmOptions, withYes } from '../../terminal/confirm.ts';
import { confirmChange, planOf } from '../../terminal/confirm-change.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

interface SetOptions extends WaitOptions, ConfirmOptions, PermissionOptions {
  readonly readPrefix?: string[];
  readonly readAll?: boolean;
  readonly allKeys?: boolean;
  readonly keys: boolean;
  readonly passwordFile?: string;
}

const offNote = (tenantId: string): string =>
  `Authentication is off, so every client can do everything. Turn it on: nanny update ${tenantId} --auth on`;

export function defineUsers(define: Define): void {
  define(
    'list <tenant>',
    (command) =>
      command
        .description('list the etcd users and their permissions')
        .addHelpText('after', examples('user list acme')),
    async (context, _options, tenantId) => {
      const found = await (await context.api()).call('getUsers', { tenantId });
      if (found.auth === 'off') context.progress(offNote(tenantId));
      if (!found.isApplied)
        context.progress('etcd does not have the latest change yet. It gets it once it serves.');
      if (found.note !== null) context.progress(found.note);
      const rows = found.users.map((user) => [user.name, user.owner, passwordText(user), accessText(user)]);
      context.print(found, () =>
        rows.length === 0
          ? [`"${tenantId}" has no users yet. "nanny connect ${tenantId}" creates the first.`]
          : table(['USER', 'MADE BY', 'PASSWORD', 'PERMISSIONS'], rows),
      );
    },
  );

  const restricting = ['prefix', 'readOnly', 'readPrefix', 'readAll'];
  define<SetOptions>(
    'set <tenant> <user>',
    (command) =>
      withYes(withPermissionOptions(command))
        .description('create an etcd user, or replace its permissions or its password')
        .option('--read-prefix <prefix>', 'also let it read the keys with this prefix (repeatable)', prefixes)
        .addOption(
          new Option('--all-keys', 'let it read and write all keys (the default of a new user)').conflicts([
            ...restricting,
            'keys',
          ]),
        )
        .addOption(new Option('--no-keys', 'let it use no keys').conflicts(restricting))
        .option('--read-all', 'also let it read all keys')
        .option('--password-file <file>', 'file with a new password, for a client without a common name')
        .addOption(timeoutOption())
        .addHelpText(
          'after',
          examples(
            'user set acme billing --prefix /billing/ --read-prefix /shared/',
            'user set acme auditor --read-only',
            'user set acme patroni --password-file ./password',
          ),
        ),
    async (context, options, tenantId, user) => {
      const api = await context.api();
      const { spec } = await api.call('getTenant', { tenantId });
      const held = Object.hasOwn(spec.users, user) ? spec.users[user] : undefined;
      const chosen = chosenPermissions(options);
      const { passwordFile } = options;
      if (held && !chosen && passwordFile === undefined) {
        throw new UsageError(
          `User "${user}" exists (${permissionsText(held)}). Specify what to change, such as --prefix /app/ or --all-keys.`,
        );
      }
      const password = passwordFile && (await readPassword(resolve(context.world.cwd, passwordFile)));
      const passwordHash = password && (await hashFor(api, tenantId, user, password));
      await change(context, options, tenantId, user, chosen ?? held ?? allKeys, passwordHash);
    },
  );

  define<WaitOptions & ConfirmOptions>(
    'remove <tenant> <user>',
    (command) =>
      withYes(command)
        .description('remove an etcd user, which takes all keys away from its certificates')
        .addOption(timeoutOption())
        .addHelpText('after', examples('user remove acme billing'))
        .addHelpText(
          'after',
          notes("To end the user's open watches, the members are restarted one at a time."),
        ),
    (context, options, tenantId, user) => change(context, options, tenantId, user, null),
  );
}

function chosenPermissions(options: SetOptions): Permissions | undefined {
  if (options.allKeys) return allKeys;
  if (!options.keys) return {};
  const own = permissionsOf(options);
  const more = options.readAll ? [''] : options.readPrefix;
  return more ? { ...own, read: [...(own?.read ?? []), ...more] } : own;
}

async function change(
  context: CommandContext,
  options: WaitOptions & ConfirmOptions,
  tenantId: string,
  user: string,
  permissions: Permissions | null,
  passwordHash?: string,
): Promise<void> {
  const api = await context.api();
  const wish = { action: 'users', users: { [user]: permissions } } as const;
  const [request] = await confirmChange(context, tenantId, wish, await planOf(api, tenantId, wish), options);
  const users = { [user]: permissions && { ...permissions, ...(passwordHash && { passwordHash }) } };
  const answer = await api.call('changeUsers', { tenantId, query: request!.query, body: { users } });
  const { tenant, operation: begun } = answer;
  const operation = begun.endedAt === undefined ? await follow(context, api, begun, options) : begun;
  if (tenant.spec.auth === 'off') context.progress(offNote(tenantId));
  context.print({ ...answer, operation }, () => [`Tenant "${tenantId}": ${operation.message}.`]);
}
