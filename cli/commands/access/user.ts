import { resolve } from 'node:path';
import { Option } from 'commander';
import { accessText, passwordText } from '../../../client/text/users.ts';
import { withoutFullStop } from '../../../contracts/lib/full-stop.ts';
import { hashFor, readPassword } from '../../credentials/password.ts';
import { offNote } from '../../credentials/unrestricted.ts';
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
import { confirmChange, planOf, type Wish } from '../../terminal/confirm-change.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

interface SetOptions extends WaitOptions, ConfirmOptions, PermissionOptions {
  readonly readPrefix?: string[];
  readonly readAll?: boolean;
  readonly keys: boolean;
  readonly passwordFile?: string;
}

type UserChange = NonNullable<Wish['users']>[string];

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
      if (found.note) context.progress(found.note);
      const rows = found.users.map((user) => [
        user.name,
        user.owner ?? '',
        passwordText(user),
        accessText(user),
      ]);
      context.print(found, () =>
        rows.length === 0
          ? [`"${tenantId}" has no users yet. "nanny connect ${tenantId}" creates the first.`]
          : table(['USER', 'MADE BY', 'PASSWORD', 'PERMISSIONS'], rows),
      );
    },
  );

  const granting = ['prefix', 'readOnly', 'allKeys', 'readPrefix', 'readAll'];
  define<SetOptions>(
    'set <tenant> <user>',
    (command) =>
      withYes(withPermissionOptions(command))
        .description('create an etcd user, or change its permissions or its password')
        .option('--read-prefix <prefix>', 'also let it read the keys with this prefix (repeatable)', prefixes)
        .addOption(new Option('--no-keys', 'let it use no keys').conflicts(granting))
        .option('--read-all', 'also let it read all keys')
        .option('--password-file <file>', 'file with a new password, for a client without a common name')
        .addOption(timeoutOption())
        .addHelpText(
          'after',
          examples(
            'user set acme billing --prefix /billing/ --read-prefix /shared/',
            'user set acme billing --read-prefix /rates/',
            'user set acme auditor --read-only',
            'user set acme patroni --password-file ./password',
          ),
        )
        .addHelpText(
          'after',
          notes(
            "--prefix, --read-only, --all-keys and --no-keys replace the user's permissions. Without one of these it keeps them, and --read-prefix and --read-all add to them.",
          ),
        ),
    async (context, options, tenantId, user) => {
      const api = await context.api();
      const { passwordFile } = options;
      const password = passwordFile && (await readPassword(resolve(context.world.cwd, passwordFile)));
      const passwordHash = password && (await hashFor(api, tenantId, user, password));
      await change(context, options, tenantId, user, changeOf(options), passwordHash);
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

function changeOf(options: SetOptions): UserChange {
  if (!options.keys) return { write: [] };
  const stated = permissionsOf(options);
  const read = [...(stated?.read ?? []), ...(options.readAll ? [''] : (options.readPrefix ?? []))];
  return { ...(stated ?? { keep: true }), ...(read.length > 0 && { read }) };
}

async function change(
  context: CommandContext,
  options: WaitOptions & ConfirmOptions,
  tenantId: string,
  user: string,
  wanted: UserChange,
  passwordHash?: string,
): Promise<void> {
  const api = await context.api();
  const planned = wanted && { ...wanted, ...(passwordHash && { newPassword: true as const }) };
  const wish = { action: 'users', users: { [user]: planned } } as const;
  const plan = await planOf(api, tenantId, wish);
  if (plan?.action === 'none' && wanted?.keep && !wanted.read && passwordHash === undefined)
    throw new UsageError(`User "${user}" exists. Specify what to change, such as --prefix /app/.`);
  const [request] = await confirmChange(context, tenantId, wish, plan, options);
  const users = { [user]: wanted && { ...wanted, ...(passwordHash && { passwordHash }) } };
  const answer = await api.call('changeUsers', { tenantId, query: request!.query, body: { users } });
  const { tenant, operation: begun } = answer;
  const operation = begun.endedAt === undefined ? await follow(context, api, begun, options) : begun;
  if (tenant.spec.auth === 'off') context.progress(offNote(tenantId));
  context.print({ ...answer, operation }, () => [
    `Tenant "${tenantId}": ${withoutFullStop(operation.message)}.`,
  ]);
}
