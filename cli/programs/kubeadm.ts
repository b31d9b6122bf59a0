import { yamlString } from '../../contracts/api/plain-text.ts';
import { withPort } from '../../contracts/etcd/addresses.ts';

/** Flags that kubeadm makes of `etcd.external` itself (cmd/kubeadm/app/phases/controlplane/manifests.go, v1.36.8). */
const external: Readonly<Record<string, string>> = {
  'etcd-cafile': 'caFile',
  'etcd-certfile': 'certFile',
  'etcd-keyfile': 'keyFile',
};

/**
 * The same flags as a ClusterConfiguration of kubeadm, to be completed by its user.
 * @param httpPort kubeadm asks etcd for its version over HTTP. It knows `httpEndpoints` from 1.35 (kubernetes#134890)
 */
export function kubeadmConfiguration(flags: readonly string[], httpPort?: number): string {
  const pairs = flags.map((flag) => {
    const at = flag.indexOf('=');
    return [flag.slice(2, at), flag.slice(at + 1)] as const;
  });
  const servers = pairs.find(([name]) => name === 'etcd-servers')?.[1] ?? '';
  const rest = pairs.filter(([name]) => name !== 'etcd-servers' && !(name in external));
  return [
    'apiVersion: kubeadm.k8s.io/v1beta4',
    'kind: ClusterConfiguration',
    'etcd:',
    '  external:',
    '    endpoints:',
    ...servers.split(',').map((server) => `      - ${yamlString(server)}`),
    ...(httpPort === undefined
      ? []
      : [
          '    # Before kubeadm 1.35, pass --ignore-preflight-errors=ExternalEtcdVersion instead.',
          '    httpEndpoints:',
          ...servers.split(',').map((server) => `      - ${yamlString(withPort(server, httpPort))}`),
        ]),
    ...pairs.flatMap(([name, value]) =>
      name in external ? [`    ${external[name]}: ${yamlString(value)}`] : [],
    ),
    'apiServer:',
    '  extraArgs:',
    ...rest.flatMap(([name, value]) => [`    - name: ${name}`, `      value: ${yamlString(value)}`]),
    '',
  ].join('\n');
}
