import { resolve } from 'node:path';
import type { Command } from 'commander';
import { issueClient, writeClient } from '../../../credentials/client-files.ts';
import { withEtcdUser } from '../../../credentials/client-user.ts';
import { passwordFileIn } from '../../../credentials/password.ts';
import { userName } from '../../../credentials/user-name.ts';
import {
  type PermissionOptions,
  permissionsOf,
  withPermissionOptions,
} from '../../../options/permissions.ts';
import { durationOption } from '../../../options/values.ts';
import { clockTime, table } from '../../../output/format.ts';
import { UsageError } from '../../../system/errors.ts';
import { findTenant } from '../../../terminal/confirm-change.ts';
import type { CommandContext, CommonOptions } from '../../../terminal/context.ts';

export interface IssueOptions extends CommonOptions, PermissionOptions {
  readonly user?: string;
  readonly ttl: number;
  readonly csr?: string;
  readonly out?: string;
  readonly commonName: boolean;
  readonly passwordFile?: string;
}

export const noCommonName = [
  '--no-common-name',
  "omit the common name, for clients that use etcd's JSON gateway and log in with a password",
] as const;

export const withIssueOptions = (command: Command): Command =>
  withPermissionOptions(command)
    .option(
      '--user <name>',
      "the certificate's common name; the first certificate for a name creates its etcd user",
      userName,
    )
    .addOption(durationOption('--ttl <time>', 'validity period, from 1h to 1y', '24h'))
    .option('--csr <file>', 'sign this request (PKCS#10, PEM or DER) instead of generating a key locally')
    .option('--out <dir>', 'write ca.pem, client.pem and client-key.pem to this directory instead of stdout')
    .option(...noCommonName)
    .option(
      '--password-file <file>',
      "with --no-common-name: file with the user's password (default: generate and save one)",
    );

export async function issue(context: CommandContext, options: IssueOptions, tenantId: string): Promise<void> {
  const { world } = context;
  const { user, ttl: ttlSeconds, commonName } = options;
  if (user === undefined) throw new UsageError(`Specify a user: nanny cert issue ${tenantId} --user <name>`);
  const csr =
    options.csr === undefined
      ? undefined
      : await (await import('../../../options/request-file.ts')).readRequestFile(
          resolve(world.cwd, options.csr),
        );
  if (commonName && options.passwordFile !== undefined)
    throw new UsageError(
      '--password-file needs --no-common-name. Otherwise the certificate identifies the user.',
    );
  const api = await context.api();
  const [out, passwordFile] = [options.out, options.passwordFile].map(
    (path) => path && resolve(world.cwd, path),
  );
  const { issued, login } = await withEtcdUser(
    context,
    api,
    { tenantId, spec: (await findTenant(api, tenantId))?.spec },
    { user, ttlSeconds, commonName, permissions: permissionsOf(options), passwordFile, out },
    (request) => issueClient(world, api, tenantId, { ...request, ...(csr !== undefined && { csr }) }, out),
  );
  if (login?.isNeeded) context.progress(`The password of "${user}" is in ${passwordFileIn(login.folder)}.`);
  if (options.out === undefined) {
    return context.print(issued, () => {
      const rest = issued.privateKey === undefined ? 'the CA' : 'its key and the CA';
      context.progress(
        `Certificate for "${issued.user}", valid until ${issued.notAfter}, followed by ${rest}:`,
      );
      return [issued.certificate, issued.privateKey ?? '', issued.caBundle].join('').trimEnd().split('\n');
    });
  }
  const files = await writeClient(resolve(world.cwd, options.out), issued);
  const { privateKey, ...shown } = issued;
  const written = privateKey === undefined ? { ca: files.ca, certificate: files.certificate } : files;
  context.print({ ...shown, files: written }, () => [
    `Certificate for "${issued.user}", valid until ${clockTime(issued.notAfter, world.now())}:`,
    ...Object.values(written).map((file) => `  ${file}`),
  ]);
}

export async function list(context: CommandContext, tenantId: string): Promise<void> {
  const api = await context.api();
  const found = await api.call('listCredentials', { tenantId });
  const { certificates, total } = found;
  const now = context.world.now();
  if (found.unlistedUntil !== undefined) {
    context.progress(
      `Warning: the record of this tenant was restored, so the list may lack certificates that are valid until ${found.unlistedUntil}.`,
    );
  }
  context.print(found, () =>
    certificates.length === 0
      ? [`No valid client certificate is on record for "${tenantId}".`]
      : [
          ...table(
            ['USER', 'SERIAL NUMBER', 'ISSUED', 'VALID', 'REQUESTED BY'],
            certificates.map(({ user, serialNumber, issuedAt, notAfter, requestedBy, withdrawn }) => [
              user,
              serialNumber,
              clockTime(issuedAt, now),
              withdrawn ? 'REVOKED' : `until ${clockTime(notAfter, now)}`,
              requestedBy,
            ]),
          ),
          ...(total > certificates.length ? [`and ${total - certificates.length} issued earlier`] : []),
        ],
  );
}
