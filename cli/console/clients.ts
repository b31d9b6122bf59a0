import type { ClientFiles, ConnectionTexts } from '../../console/model/wire.ts';
import {
  credentialFileNames,
  credentialFilesIn,
  withDnsName,
} from '../../contracts/api/connection/connection.ts';
import { renderConnection } from '../../contracts/api/connection/render.ts';
import { httpOf, withPort } from '../../contracts/etcd/addresses.ts';
import { currentConnection, issueClient } from '../credentials/client-files.ts';
import type { Api } from '../deployment/api.ts';
import { chosenOwnName, ownNamesOf } from '../options/endpoint-options.ts';
import { CliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';

/** Formats that need no password besides the certificate. */
const formats = ['env', 'etcdctl', 'kube-apiserver', 'json'] as const;

/**
 * The connection as `nanny connect` prints it, for credentials in the working folder.
 * @param dnsName one of the tenant's own names @default the built-in name
 */
export async function connectionTexts(
  api: Api,
  tenantId: string,
  dnsName?: string,
): Promise<ConnectionTexts> {
  const [present, tenant] = await Promise.all([
    currentConnection(api, tenantId),
    api.call('getTenant', { tenantId }),
  ]);
  const own = chosenOwnName(tenantId, tenant, { endpoints: dnsName ? 'own' : 'dns', dnsName });
  const connection = {
    ...(own === undefined ? present : withDnsName(present, own)),
    ...(tenant.cellEndpoint && { hasCellEndpoint: true }),
  };
  const { httpPort } = httpOf(tenant.spec);
  return {
    builtInName: present.dnsName,
    ownNames: ownNamesOf(tenant),
    ...(httpPort && { httpEndpoint: withPort(connection.endpoints[0]!, httpPort) }),
    dnsEndpoints: connection.endpoints,
    memberEndpoints: connection.memberEndpoints,
    texts: formats.map((format) => ({
      format,
      text: renderConnection(connection, format, credentialFilesIn('')),
    })),
  };
}

/**
 * The private key is generated in this process and is sent only to the page that requested it.
 * @param options.key and its request. A repetition brings the same ones, so that the API repeats its answer.
 */
export async function clientFiles(
  world: World,
  api: Api,
  tenantId: string,
  { key: privateKey, ...request }: { user: string; ttlSeconds: number; key: string; csr: string },
): Promise<ClientFiles> {
  const { user, notAfter, caBundle, certificate } = await issueClient(world, api, tenantId, request).catch(
    explainLostKey,
  );
  const { ca, certificate: client, key } = credentialFileNames;
  return {
    user,
    notAfter,
    files: [
      { name: ca, text: caBundle },
      { name: client, text: certificate },
      { name: key, text: privateKey },
    ],
  };
}

function explainLostKey(error: unknown): never {
  if (!(error instanceof CliError) || error.code !== 'idempotency-mismatch') throw error;
  throw new CliError(
    'The certificate was issued, but the console no longer has its private key, so nobody can use it. Issue another one.',
  );
}
