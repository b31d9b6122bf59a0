// The settings for clients that use etcd's JSON gateway, and so log in with a password: Patroni and APISIX.

import { yamlString } from '../plain-text.ts';
import type { CredentialFiles, PresentConnection } from './connection.ts';
import { type KeyPath, keyLayouts } from './key-path.ts';

/** A user of etcd's own authentication. */
export interface Login {
  readonly user: string;
  readonly password: string;
  /** Authentication is on. */
  readonly isNeeded: boolean;
}

const lines = (...parts: readonly (string | readonly string[])[]): string => `${parts.flat().join('\n')}\n`;

interface Input {
  readonly connection: PresentConnection;
  readonly endpoints: readonly string[];
  readonly files: CredentialFiles;
  readonly login?: Login | undefined;
  readonly keys?: KeyPath | undefined;
}

/**
 * A Patroni without a login demotes its primary when authentication is turned on (patroni#3581). With one, it accepts
 * that authentication is off, and logs in at the first refusal (`authenticate` and `handle_auth_errors` in
 * dcs/etcd3.py). Older releases cannot read etcd 3.6's errors, and wait for ever (patroni#3525).
 */
function patroniLogin({ user, password, isNeeded }: Login): string[] {
  const caveat = [
    '  # Authentication is off. Keep this login, so that turning it on does not demote the primary.',
    '  # With etcd 3.6 or later, Patroni before 3.3.9, 4.0.8 and 4.1.1 does not start with it until then.',
  ];
  return [
    ...(isNeeded ? [] : caveat),
    `  username: ${yamlString(user)}`,
    `  password: ${yamlString(password)}`,
  ];
}

/** While authentication is off, a login keeps APISIX from starting (cli/etcd.lua wants a token). So it is then a comment. */
function apisixLogin({ user, password, isNeeded }: Login): string[] {
  const settings = [`user: ${yamlString(user)}`, `password: ${yamlString(password)}`];
  const comments = ['Once authentication is on, and not before:', ...settings].map((line) => `# ${line}`);
  return (isNeeded ? settings : comments).map((line) => `    ${line}`);
}

/** Part of patroni.yml. Patroni wants hosts without scheme, and the scheme on its own. */
export function patroni({ connection, endpoints, files, login, keys }: Input): string {
  const { httpPort, hasCellEndpoint, memberEndpoints } = connection;
  const mayUseEndpoint = hasCellEndpoint && !endpoints.some((url) => memberEndpoints.includes(url));
  return lines(
    // The default is left out, so that it does not replace the namespace of an existing cluster.
    keys && keys.path !== keyLayouts.patroni.usual ? `namespace: ${yamlString(keys.path)}` : [],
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
    login ? patroniLogin(login) : [],
  );
}

/**
 * What APISIX's config.yaml needs to reach etcd. OpenResty compares certificates with names only, never with addresses:
 * `sni` makes the members' own addresses work too.
 */
export function apisix({ connection, endpoints, files, login, keys }: Input): string {
  return lines(
    'apisix:',
    '  ssl:',
    `    ssl_trusted_certificate: ${yamlString(files.ca)}`,
    'deployment:',
    keys?.isReadOnly ? ['  role: data_plane', '  role_data_plane:', '    config_provider: etcd'] : [],
    '  etcd:',
    '    host:',
    endpoints.map((endpoint) => `      - ${yamlString(endpoint)}`),
    `    prefix: ${yamlString(keys?.path ?? keyLayouts.apisix.usual)}`,
    login ? apisixLogin(login) : [],
    '    tls:',
    `      cert: ${yamlString(files.certificate)}`,
    `      key: ${yamlString(files.key)}`,
    `      sni: ${yamlString(connection.dnsName)}`,
  );
}
