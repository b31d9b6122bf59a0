import * as z from 'zod';
import { clientUrl } from '../../etcd/addresses.ts';
import { etcdIdSchema, tenantIdSchema } from '../../spec/names.ts';

/** The response of `GET /v1/tenants/{id}/connection`: everything that a client needs besides its own certificate. */
export const connectionSchema = z.strictObject({
  tenantId: tenantIdSchema,
  /** Client URLs: the tenant's name, or each voting member's address where that was requested. */
  endpoints: z.array(z.url()).min(1),
  /** DNS name with the addresses of all current members. It resolves inside the VPC. */
  dnsName: z.string(),
  /** PEM. */
  caBundle: z.string(),
  clusterId: etcdIdSchema,
});

export type Connection = z.infer<typeof connectionSchema>;

/** The connection with both kinds of URLs. `endpoints` has the tenant's DNS name. */
export interface PresentConnection extends Connection {
  /** One URL per current voting member. It stops working when that member is replaced. */
  readonly memberEndpoints: string[];
  /** Where HTTP clients connect. @default the port of the endpoints */
  readonly httpPort?: number;
  /** Clients may be behind the cell's endpoint, where they reach only the DNS name. */
  readonly hasCellEndpoint?: boolean;
}

/**
 * `dns`: the tenant's built-in DNS name, which belongs to its deployment. `members`: one URL per voting member, which
 * stops working when that member is replaced. It is for clients that cannot resolve the name and ask for the URLs afresh
 * each time. `own`: a name from `spec.dnsNames`, which survives a failover. It is applied with `withDnsName`.
 */
export const endpointChoices = ['dns', 'members', 'own'] as const;
export type EndpointChoice = (typeof endpointChoices)[number];

export interface CredentialFiles {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

/** Names under which credentials are written into a folder. */
export const credentialFileNames: CredentialFiles = {
  ca: 'ca.pem',
  certificate: 'client.pem',
  key: 'client-key.pem',
};

/** @param folder without a slash at its end; '' for the current folder */
export function credentialFilesIn(folder: string): CredentialFiles {
  const prefix = folder === '' ? '' : `${folder}/`;
  return {
    ca: `${prefix}${credentialFileNames.ca}`,
    certificate: `${prefix}${credentialFileNames.certificate}`,
    key: `${prefix}${credentialFileNames.key}`,
  };
}

export function chosenEndpoints(connection: PresentConnection, choice: EndpointChoice): string[] {
  return choice === 'members' ? connection.memberEndpoints : connection.endpoints;
}

/** Formats also use the name for DNS discovery and to verify the server, so it is replaced everywhere. */
export const withDnsName = (connection: PresentConnection, dnsName: string): PresentConnection => ({
  ...connection,
  dnsName,
  endpoints: [clientUrl(dnsName)],
});
