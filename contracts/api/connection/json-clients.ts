// The settings for clients that use etcd's JSON gateway, and so log in with a password: Patroni and APISIX.

import { yamlString } from '../plain-text.ts';
import type { Connection, CredentialFiles, PresentConnection } from './connection.ts';

/** A user of etcd's own authentication. */
export interface Login {
  readonly user: string;
  readonly password: string;
  /** Authentication is on. */
  readonly isNeeded: boolean;
}

const lines = (...parts: readonly (string | readonly string[])[]): string => `${parts.flat().join('\n')}\n`;

/**
 * While authentication is off, a login keeps APISIX from starting (cli/etcd.lua wants a token), and makes Patroni before
 * 3.3.9, 4.0.8 and 4.1.1 wait for ever (patroni#3525). So it is then only a comment.
 */
function loginLines(login: Login | undefined, indent: string, userKey: string): string[] {
  if (login === undefined) return [];
  const settings = [`${userKey}: ${yamlString(login.user)}`, `password: ${yamlString(login.password)}`];
  const comments = ['Once authentication is on, and not before:', ...settings].map((line) => `# ${line}`);
  return (login.isNeeded ? settings : comments).map((line) => `${indent}${line}`);
}

/** The `etcd3` section of patroni.yml. Patroni wants hosts without scheme, and the scheme on its own. */
export function patroni(
  { httpPort, hasCellEndpoint, memberEndpoints }: PresentConnection,
  endpoints: readonly string[],
  files: CredentialFiles,
  login?: Login,
): string {
  const mayUseEndpoint = hasCellEndpoint && !endpoints.some((url) => memberEndpoints.includes(url));
  return lines(
    'etcd3:',
    '  hosts:',
    endpoints.map((endpoint) => `    - ${yamlString(new URL(endpoint).host)}`),
    '  protocol: https',
    // Otherwise Patroni connects to the URLs in etcd's member list (`_use_proxies` in dcs/etcd.py). With native gRPC
    // they speak no HTTP, and a client behind the cell's endpoint does not reach them.
    httpPort !== undefined || mayUseEndpoint ? '  use_proxies: true' : [],
    `  cacert: ${yamlString(files.ca)}`,
    `  cert: ${yamlString(files.certificate)}`,
    `  key: ${yamlString(files.key)}`,
    loginLines(login, '  ', 'username'),
  );
}

/**
 * What APISIX's config.yaml needs to reach etcd. OpenResty compares certificates with names only, never with addresses:
 * `sni` makes the members' own addresses work too.
 */
export function apisix(
  connection: Connection,
  endpoints: readonly string[],
  files: CredentialFiles,
  login?: Login,
): string {
  return lines(
    'apisix:',
    '  ssl:',
    `    ssl_trusted_certificate: ${yamlString(files.ca)}`,
    'deployment:',
    '  etcd:',
    '    host:',
    endpoints.map((endpoint) => `      - ${yamlString(endpoint)}`),
    '    prefix: /apisix',
    loginLines(login, '    ', 'user'),
    '    tls:',
    `      cert: ${yamlString(files.certificate)}`,
    `      key: ${yamlString(files.key)}`,
    `      sni: ${yamlString(connection.dnsName)}`,
  );
}
