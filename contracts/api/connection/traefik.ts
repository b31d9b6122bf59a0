import { yamlString } from '../plain-text.ts';
import type { CredentialFiles } from './connection.ts';
import { type KeyPath, keyLayouts } from './key-path.ts';

/** Part of Traefik's static configuration. Its library puts the scheme before each endpoint (`createConfig` in kvtools/etcdv3). */
export const traefik = (endpoints: readonly string[], files: CredentialFiles, keys?: KeyPath): string =>
  [
    'providers:',
    '  etcd:',
    '    endpoints:',
    ...endpoints.map((endpoint) => `      - ${yamlString(new URL(endpoint).host)}`),
    `    rootKey: ${yamlString(keys?.path ?? keyLayouts.traefik.usual)}`,
    '    tls:',
    `      ca: ${yamlString(files.ca)}`,
    `      cert: ${yamlString(files.certificate)}`,
    `      key: ${yamlString(files.key)}`,
    '',
  ].join('\n');
