import { yamlString } from '../plain-text.ts';
import { type CredentialFiles, credentialFileNames } from './connection.ts';
import { type KeyPath, keyLayouts } from './key-path.ts';
import { type Manifest, type SecretsInput, secret } from './kubernetes-objects.ts';

/** Secrets and settings of the systems in formats.ts, which names the source of each shape. */

const lines = (...parts: readonly (string | readonly string[])[]): string => `${parts.flat().join('\n')}\n`;

/** Cluster API caches only Secrets that have this label (`ClusterNameLabel`). */
export function clusterApiSecrets({ name, namespace, ca, certificate, key }: SecretsInput): Manifest[] {
  const labels = { 'cluster.x-k8s.io/cluster-name': name };
  return [
    secret(
      { name: `${name}-apiserver-etcd-client`, namespace, labels },
      { 'tls.crt': certificate, 'tls.key': key },
      'kubernetes.io/tls',
    ),
    secret({ name: `${name}-etcd`, namespace, labels }, { 'tls.crt': ca }),
  ];
}

/** Part of a KubeadmControlPlane. Cluster API writes the Secrets to these paths on each control plane node. */
export const clusterApiSettings = (endpoints: readonly string[], httpPort?: number): string =>
  lines(
    'spec:',
    '  kubeadmConfigSpec:',
    '    clusterConfiguration:',
    '      etcd:',
    '        external:',
    '          endpoints:',
    endpoints.map((endpoint) => `            - ${yamlString(endpoint)}`),
    httpPort === undefined
      ? []
      : `          # Port 2379 speaks only gRPC: add ExternalEtcdVersion to nodeRegistration.ignorePreflightErrors.`,
    '          caFile: /etc/kubernetes/pki/etcd/ca.crt',
    '          certFile: /etc/kubernetes/pki/apiserver-etcd-client.crt',
    '          keyFile: /etc/kubernetes/pki/apiserver-etcd-client.key',
  );

/** HyperShift and Cilium use the same keys. */
const etcdClientFiles = ({ ca, certificate, key }: SecretsInput) => ({
  'etcd-client-ca.crt': ca,
  'etcd-client.crt': certificate,
  'etcd-client.key': key,
});

const clientSecretName = (name: string): string => `${name}-etcd-client`;

export const hyperShiftSecrets = (input: SecretsInput): Manifest[] => [
  secret({ name: clientSecretName(input.name), namespace: input.namespace }, etcdClientFiles(input)),
];

/** Part of a HostedCluster, which takes a single URL. */
export const hyperShiftSettings = ([endpoint = '']: readonly string[], name: string): string =>
  lines(
    'spec:',
    '  etcd:',
    '    managementType: Unmanaged',
    '    unmanaged:',
    `      endpoint: ${yamlString(endpoint)}`,
    '      tls:',
    '        clientSecret:',
    `          name: ${yamlString(clientSecretName(name))}`,
  );

/** Cilium's Helm chart mounts the Secret of this name. */
export const ciliumSecrets = (input: SecretsInput): Manifest[] => [
  secret({ name: 'cilium-etcd-secrets', namespace: input.namespace }, etcdClientFiles(input)),
];

export const ciliumValues = (endpoints: readonly string[]): string =>
  lines(
    'etcd:',
    '  enabled: true',
    '  ssl: true',
    '  endpoints:',
    endpoints.map((endpoint) => `    - ${yamlString(endpoint)}`),
  );

/** The keys of k3s's config.yaml are its flags without the hyphens in front. */
export const k3sConfiguration = (endpoints: readonly string[], files: CredentialFiles): string =>
  lines(
    `datastore-endpoint: ${yamlString(endpoints.join(','))}`,
    `datastore-cafile: ${yamlString(files.ca)}`,
    `datastore-certfile: ${yamlString(files.certificate)}`,
    `datastore-keyfile: ${yamlString(files.key)}`,
  );

export const coreDnsSecrets = ({ name, namespace, ca, certificate, key }: SecretsInput): Manifest[] => [
  secret(
    { name: clientSecretName(name), namespace },
    {
      [credentialFileNames.ca]: ca,
      [credentialFileNames.certificate]: certificate,
      [credentialFileNames.key]: key,
    },
  ),
];

/** In a quoted token of a Corefile, only the quotation mark is escaped (caddyfile/lexer.go in coredns/caddy). */
const corefileToken = (text: string): string => `"${text.replaceAll('"', '\\"')}"`;

/** The plugin's block, for a server block of the Corefile. */
export const coreDnsPlugin = (endpoints: readonly string[], files: CredentialFiles, keys?: KeyPath): string =>
  lines(
    'etcd {',
    `    path ${corefileToken((keys?.path ?? keyLayouts.coredns.usual).slice(0, -1))}`,
    `    endpoint ${endpoints.join(' ')}`,
    `    tls ${[files.certificate, files.key, files.ca].map(corefileToken).join(' ')}`,
    '}',
  );

/**
 * Kamaji signs with the first certificate of its CA file (`GenerateCertificatePrivateKeyPair` in
 * internal/crypto/crypto.go) and verifies etcd with all of them. So the user's CA comes first, then the tenant's.
 */
export function kamajiObjects({
  name,
  namespace,
  endpoints,
  ca,
  certificate,
  key,
  signer,
}: SecretsInput): Manifest[] {
  if (signer === undefined) throw new RangeError('Kamaji needs a client CA with its key.');
  const [caSecret, clientSecret] = [`${name}-etcd-ca`, clientSecretName(name)];
  const from = (secretName: string, keyPath: string) => ({
    secretReference: { name: secretName, namespace, keyPath },
  });
  return [
    secret({ name: caSecret, namespace }, { 'ca.crt': signer.certificate + ca, 'ca.key': signer.key }),
    secret(
      { name: clientSecret, namespace },
      { 'tls.crt': certificate, 'tls.key': key },
      'kubernetes.io/tls',
    ),
    {
      apiVersion: 'kamaji.clastix.io/v1alpha1',
      kind: 'DataStore',
      metadata: { name },
      spec: {
        driver: 'etcd',
        endpoints: endpoints.map((endpoint) => new URL(endpoint).host),
        tlsConfig: {
          certificateAuthority: {
            certificate: from(caSecret, 'ca.crt'),
            privateKey: from(caSecret, 'ca.key'),
          },
          clientCertificate: {
            certificate: from(clientSecret, 'tls.crt'),
            privateKey: from(clientSecret, 'tls.key'),
          },
        },
      },
    },
  ];
}

/** Part of a TenantControlPlane. */
export const kamajiSettings = (name: string): string => lines('spec:', `  dataStore: ${yamlString(name)}`);
