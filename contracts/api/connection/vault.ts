import type { CredentialFiles } from './connection.ts';
import { type KeyPath, keyLayouts } from './key-path.ts';

/** HCL 1 unquotes strings as JSON does, except that it leaves `${…}` as it is (hcl/strconv/quote.go). */
const quoted = (text: string): string => JSON.stringify(text);

/**
 * Vault's `storage` block. With `sync` left on, Vault replaces its address with the members' own addresses once, at
 * startup, and loses the cluster when those members are replaced (physical/etcd/etcd3.go, hashicorp/vault#921).
 */
export const vault = (endpoints: readonly string[], files: CredentialFiles, keys?: KeyPath): string =>
  [
    'storage "etcd" {',
    `  address       = ${quoted(endpoints.join(','))}`,
    '  sync          = "false"',
    '  ha_enabled    = "true"',
    `  path          = ${quoted(keys?.path ?? keyLayouts.vault.usual)}`,
    `  tls_ca_file   = ${quoted(files.ca)}`,
    `  tls_cert_file = ${quoted(files.certificate)}`,
    `  tls_key_file  = ${quoted(files.key)}`,
    '}',
    '',
  ].join('\n');
