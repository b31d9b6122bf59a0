import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { Option } from 'commander';
import type { TenantDocument } from '../../../client/api/documents.ts';
import {
  type CredentialFiles,
  credentialFilesIn,
  type PresentConnection,
} from '../../../contracts/api/connection/connection.ts';
import {
  type ClientInput,
  type ConnectionFormat,
  defaultUser,
  type Format,
  formats,
  formatsWhere,
} from '../../../contracts/api/connection/formats.ts';
import { renderConnection } from '../../../contracts/api/connection/render.ts';
import { httpOf, withPort } from '../../../contracts/etcd/addresses.ts';
import { rootUser } from '../../../contracts/spec/users.ts';
import {
  type ClientRequest,
  cachedClient,
  issueClient,
  writeClient,
} from '../../credentials/client-files.ts';
import { userNameFor, withEtcdUser } from '../../credentials/client-user.ts';
import { compactionWarning } from '../../credentials/compaction-warning.ts';
import { keysFor } from '../../credentials/format-access.ts';
import { readInstalled } from '../../credentials/installed-client.ts';
import { passwordFileIn } from '../../credentials/password.ts';
import { userName } from '../../credentials/user-name.ts';
import { caOfKey, readCaKey } from '../../options/client-ca-files.ts';
import {
  chosenConnection,
  type EndpointOptions,
  withEndpointOptions,
} from '../../options/endpoint-options.ts';
import { type PermissionOptions, permissionsOf, withPermissionOptions } from '../../options/permissions.ts';
import { duration } from '../../options/values.ts';
import { examples } from '../../output/help-text.ts';
import {
  deliverSecrets,
  type ObjectNames,
  signerOf,
  withObjectNames,
} from '../../programs/kubernetes-secrets.ts';
import { type RecipeName, recipes, renderRecipe } from '../../programs/recipes.ts';
import { UsageError, unlessCliError } from '../../system/errors.ts';
import { findTenant } from '../../terminal/confirm-change.ts';
import type { CommandContext, CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { noCommonName } from './cert/shared.ts';

const hour = 3600;
const day = 24 * hour;

interface ConnectOptions extends CommonOptions, ObjectNames, EndpointOptions, PermissionOptions {
  readonly format: ConnectionFormat;
  readonly recipe?: RecipeName;
  readonly out?: string | undefined;
  readonly user?: string;
  readonly ttl?: number;
  readonly commonName: boolean;
  readonly passwordFile?: string;
  readonly serverDir?: string | undefined;
  readonly clientCaKey?: string;
}

export function defineConnect(define: Define): void {
  define<ConnectOptions>(
    'connect <tenant>',
    (command) =>
      withPermissionOptions(withObjectNames(withEndpointOptions(command)))
        .description('print or write the connection settings for a client')
        .addOption(
          new Option('--format <format>', 'configuration format')
            .choices(Object.keys(formats))
            .default('env'),
        )
        .addOption(
          new Option(
            '--recipe <library>',
            'source code that connects a client library and keeps it connected',
          )
            .choices(Object.keys(recipes))
            .conflicts('format'),
        )
        .option('--out <dir>', 'write the certificate and configuration to this directory')
        .option('--server-dir <dir>', 'path of the certificate files where the client runs, if it differs')
        .option(
          '--user <name>',
          "etcd user, which its first certificate creates (default: client, or the format's own; root for Kubernetes)",
          userName,
        )
        .option(
          '--ttl <time>',
          'validity period of the certificate (default: 24h; 30d with --out; 1y in Secrets)',
          duration,
        )
        .option(...noCommonName)
        .option(
          '--password-file <file>',
          "file with the user's password, for a client without a common name (default: generate and save one)",
        )
        .option('--client-ca-key <file>', "private key of the tenant's client CA, for the format kamaji")
        .addHelpText(
          'after',
          examples(
            'connect acme    # to use it: eval "$(nanny connect acme)"',
            'connect acme --user billing --prefix /billing/ --out ./billing',
            'connect acme --recipe java --user app --out ./app',
            'connect acme --format kube-apiserver --out /etc/kubernetes/etcd --ttl 1y',
            'connect acme --endpoints own --out ./app    # settings that survive a failover',
            'connect acme --format patroni --user ha --out /etc/patroni/etcd',
            'connect acme --format cilium | kubectl apply -f -',
          ),
        ),
    connect,
  );
}

const hasCommonName = ({ commonName, format, recipe }: ConnectOptions): boolean =>
  commonName && !formats[format].usesPassword && !(recipe && recipes[recipe].usesHttp);

/** Without --user, a folder's certificate keeps its user, so that running the command again only renews it. */
async function chooseUser(options: ConnectOptions, out: string | undefined) {
  const { user: own = defaultUser, usesNoKeys } = formats[options.format];
  if (usesNoKeys) return { user: options.user ?? own, permissions: {} };
  const permissions = permissionsOf(options);
  const mayKeep = out !== undefined && permissions === undefined && own !== rootUser;
  const installed = mayKeep ? await readInstalled(out).catch(unlessCliError) : undefined;
  const base = options.recipe && !hasCommonName(options) ? options.recipe : own;
  return { user: options.user ?? installed?.user ?? userNameFor(base, permissions), permissions };
}

async function connect(context: CommandContext, options: ConnectOptions, tenantId: string): Promise<void> {
  checkOptions(options);
  const api = await context.api();
  const { world } = context;
  const format = formats[options.format];
  const present = await chosenConnection(context, api, tenantId, options, format.kubernetes === undefined);
  // A caller who may only connect can use the formats that do not depend on the spec.
  const needsSpec =
    format.compactedBy ?? format.usesHttp ?? (options.recipe && recipes[options.recipe].usesHttp);
  const tenant = await (needsSpec ? api.call('getTenant', { tenantId }) : findTenant(api, tenantId));
  const known = { tenantId, spec: tenant?.spec };
  const connection = { ...present, ...(tenant && httpOf(tenant.spec)) };
  const warning = tenant && compactionWarning(options.format, tenant);
  if (warning !== undefined) context.progress(warning);
  if (options.format === 'prometheus' && present.hasCellEndpoint) context.progress(scrapingNote);

  const absolute = (path: string | undefined) => (path === undefined ? undefined : resolve(world.cwd, path));
  const out = absolute(options.out);
  const serverDir = options.serverDir?.replace(/(?<=.)\/+$/, '');
  const wanted = {
    ...(await chooseUser(options, out)),
    commonName: hasCommonName(options),
    passwordFile: absolute(options.passwordFile),
    out,
  };
  const keys = await keysFor(context.progress, api, tenantId, options.format, wanted);
  if (format.kubernetes !== undefined) {
    const signer =
      format.kubernetes.signs && tenant && (await signerFor(context, tenant, options.clientCaKey));
    await withEtcdUser(context, api, known, { ...wanted, ttlSeconds: options.ttl ?? 365 * day }, (client) =>
      deliverSecrets(context, api, connection, { ...options, client, serverDir, signer, keys }),
    );
    return;
  }
  const ttlSeconds = options.ttl ?? (out === undefined ? day : 30 * day);
  const issue = async (client: ClientRequest) =>
    out === undefined
      ? cachedClient(world, api, connection, client)
      : writeClient(out, await issueClient(world, api, tenantId, client, out));
  const { issued: files, login } = await withEtcdUser(context, api, known, { ...wanted, ttlSeconds }, issue);
  await deliverFiles(context, { ...options, out, serverDir }, connection, {
    user: wanted.user,
    files,
    login,
    keys,
  });
}

/** Prints the client's settings, or writes them beside its certificate. */
async function deliverFiles(
  { world, progress, print }: CommandContext,
  { out, serverDir, ...options }: ConnectOptions,
  connection: PresentConnection,
  { user, files, login, keys }: ClientInput & { user: string; files: CredentialFiles },
): Promise<void> {
  const recipe = options.recipe && recipes[options.recipe];
  const folder = dirname(files.ca);
  const named = serverDir === undefined ? files : credentialFilesIn(serverDir);
  const [url] = connection.endpoints as [string];
  const endpoint = recipe?.usesHttp && connection.httpPort ? withPort(url, connection.httpPort) : url;
  const text = recipe
    ? await renderRecipe(world, recipe, endpoint, dirname(named.ca), login)
    : renderConnection(connection, options.format, named, options.endpoints, { login, keys });
  const document = JSON.parse(renderConnection(connection, 'json', files, options.endpoints));
  if (out === undefined) {
    progress(
      `The certificate for "${user}" in ${folder} is short-lived; ` +
        'for a service, request a longer one with --out <dir> --ttl <time>.',
    );
    return print(document, () => (recipe ? [{ verbatim: text.trimEnd() }] : text.trimEnd().split('\n')));
  }
  const file = join(out, (recipe ?? formats[options.format]).file);
  await writeConfiguration(file, text);
  const written = [file];
  const { forServices } = formats[options.format];
  if (forServices && !recipe) {
    const input = {
      connection,
      endpoints: document.endpoints,
      files: named,
      name: connection.tenantId,
      login,
    };
    written.push(join(out, forServices.file));
    await writeConfiguration(written.at(-1)!, forServices.settings(input));
  }
  print({ ...document, written: file }, () => [
    ...writtenLines(written, files),
    ...(login ? [`  ${passwordFileIn(folder)}`] : []),
  ]);
}

const scrapingNote =
  "Note: Prometheus needs routes to the members. Through the cell's endpoint, each scrape would reach a member " +
  'at random and mix their metrics. See docs/guides/cell-endpoint.md#limits.';

const takesPermissions = ({ user, usesNoKeys }: Format): boolean => user !== rootUser && !usesNoKeys;

/** Options that only some formats take. */
const restricted: readonly (readonly [keyof ConnectOptions, string, (format: Format) => unknown])[] = [
  ['prefix', '--prefix', takesPermissions],
  ['readOnly', '--read-only', takesPermissions],
  ['allKeys', '--all-keys', takesPermissions],
  ['name', '--name', (format) => format.kubernetes],
  ['namespace', '--namespace', (format) => format.kubernetes],
  ['clientCaKey', '--client-ca-key', (format) => format.kubernetes?.signs],
  ['serverDir', '--server-dir', (format) => format.kubernetes === undefined || format.kubernetes.mountPath],
];

function checkOptions(options: ConnectOptions): void {
  const format = formats[options.format];
  for (const [name, flag, takes] of restricted) {
    if (options[name] === undefined || takes(format)) continue;
    const names = formatsWhere(takes);
    const list = new Intl.ListFormat('en-GB').format(names);
    throw new UsageError(`${flag} is for the format${names.length === 1 ? '' : 's'} ${list}.`);
  }
  if (options.passwordFile !== undefined && hasCommonName(options)) {
    const list = new Intl.ListFormat('en-GB').format(formatsWhere(({ usesPassword }) => usesPassword));
    throw new UsageError(
      `--password-file is for the formats ${list}. Other formats identify the user by certificate.`,
    );
  }
  if ((format.singleEndpoint || options.recipe) && options.endpoints === 'members') {
    const chosen = options.recipe ? `recipe ${options.recipe}` : `format ${options.format}`;
    throw new UsageError(`The ${chosen} takes a single URL. Omit --endpoints to use the tenant's DNS name.`);
  }
}

/** The tenant's client CA that belongs to the key in `file`. @throws UsageError */
async function signerFor(
  { world, progress }: CommandContext,
  { tenantId, spec }: TenantDocument,
  file?: string,
) {
  const preset = `nanny kamaji ${tenantId}`;
  if (file === undefined) {
    throw new UsageError(
      `Kamaji signs its own client certificates. Give the key of the tenant's client CA with --client-ca-key, or set everything up with: ${preset}`,
    );
  }
  const key = await readCaKey(world, file);
  const certificate = caOfKey(spec.clientCas ?? [], key);
  if (certificate === undefined) {
    throw new UsageError(
      `The key in ${file} belongs to none of the client CAs of "${tenantId}". Add its certificate: nanny resize ${tenantId} --client-ca <file> --wait`,
    );
  }
  if (spec.auth !== 'on')
    progress(
      `Warning: authentication is off, so Kamaji's control planes can read each other's keys. "${preset}" turns it on.`,
    );
  return signerOf(certificate, key);
}

async function writeConfiguration(file: string, text: string): Promise<void> {
  await mkdir(join(file, '..'), { recursive: true });
  await writeFile(file, text, { mode: 0o600 });
}

const writtenLines = (settings: readonly string[], files: CredentialFiles): string[] => [
  'Written:',
  ...[...settings, files.ca, files.certificate, files.key].map((path) => `  ${path}`),
];
