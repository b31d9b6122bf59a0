import type { TenantDocument } from '../../client/api/documents.ts';
import type { ClientFiles, ClientOrder, ConnectionTexts } from '../../console/model/wire.ts';
import {
  credentialFileNames,
  credentialFilesIn,
  withDnsName,
} from '../../contracts/api/connection/connection.ts';
import {
  type ConnectionFormat,
  defaultUser,
  formats,
  formatsWhere,
} from '../../contracts/api/connection/formats.ts';
import { renderConnection } from '../../contracts/api/connection/render.ts';
import { httpOf, withPort } from '../../contracts/etcd/addresses.ts';
import { currentConnection, issueClient } from '../credentials/client-files.ts';
import { withEtcdUser } from '../credentials/client-user.ts';
import { compactionWarning } from '../credentials/compaction-warning.ts';
import { keysFor } from '../credentials/format-access.ts';
import type { Api } from '../deployment/api.ts';
import { chosenOwnName, ownNamesOf } from '../options/endpoint-options.ts';
import { CliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';

/** Settings name the credentials in the working folder. */
const paths = credentialFilesIn('');

/** @param dnsName one of the tenant's own names @default the built-in name */
async function connectionOf(api: Api, tenant: TenantDocument, dnsName: string | undefined) {
  const present = await currentConnection(api, tenant.tenantId);
  const own = chosenOwnName(tenant.tenantId, tenant, { endpoints: dnsName ? 'own' : 'dns', dnsName });
  return {
    ...(own === undefined ? present : withDnsName(present, own)),
    ...(tenant.cellEndpoint && { hasCellEndpoint: true }),
    ...httpOf(tenant.spec),
  };
}

/** The connection in each format of `nanny connect`. */
export async function connectionTexts(
  api: Api,
  tenantId: string,
  dnsName?: string,
): Promise<ConnectionTexts> {
  const tenant = await api.call('getTenant', { tenantId });
  const connection = await connectionOf(api, tenant, dnsName);
  const { httpPort, endpoints, memberEndpoints } = connection;
  return {
    builtInName: tenant.dnsName,
    ownNames: ownNamesOf(tenant),
    ...(httpPort && { httpEndpoint: withPort(endpoints[0]!, httpPort) }),
    dnsEndpoints: endpoints,
    memberEndpoints,
    texts: formatsWhere(() => true).map((format) => {
      const { user = defaultUser, usesPassword, kubernetes, layout } = formats[format];
      const kind = kubernetes ? 'secrets' : usesPassword ? 'login' : 'certificate';
      // A path depends on the user, whom the form has yet to name.
      const text = kind === 'certificate' && !layout && renderConnection(connection, format, paths);
      return { format, user, kind, warning: compactionWarning(format, tenant), ...(text && { text }) };
    }),
  };
}

/**
 * Does what `nanny connect --out` does, or `nanny cert issue` without a format. The private key is generated in this process
 * and is sent only to the page that requested it.
 * @param basis a repetition brings the same one, so that it sends the same request and the API repeats its answer
 */
export async function clientFiles(
  world: World,
  api: Api,
  { format, dnsName, ...order }: ClientOrder & { readonly format?: ConnectionFormat | undefined },
  { tenant, key: privateKey, csr }: { tenant: TenantDocument; key: string; csr: string },
): Promise<ClientFiles> {
  const connection = format && (await connectionOf(api, tenant, dnsName));
  const { usesPassword, usesNoKeys, file } = formats[format ?? 'env'];
  const notes: string[] = [];
  const progress = (line: string) => void notes.push(line);
  const keys = format && (await keysFor(progress, api, tenant.tenantId, format, order));
  const { issued, login } = await withEtcdUser(
    { world, progress },
    api,
    tenant,
    { ...order, commonName: !usesPassword, permissions: usesNoKeys ? {} : undefined },
    (request) => issueClient(world, api, tenant.tenantId, { ...request, csr }).catch(explainLostKey),
  );
  const settings =
    format && connection && renderConnection(connection, format, paths, 'dns', { login, keys });
  const { ca, certificate, key } = credentialFileNames;
  return {
    user: issued.user,
    notAfter: issued.notAfter,
    notes,
    ...(settings && { settings }),
    files: [
      { name: ca, text: issued.caBundle },
      { name: certificate, text: issued.certificate },
      { name: key, text: privateKey },
      ...(settings ? [{ name: file, text: settings }] : []),
    ],
  };
}

function explainLostKey(error: unknown): never {
  if (!(error instanceof CliError) || error.code !== 'idempotency-mismatch') throw error;
  throw new CliError(
    'The certificate was issued, but the console no longer has its private key, so nobody can use it. Issue another one.',
  );
}
