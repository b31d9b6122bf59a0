import type { CredentialFiles } from './connection.ts';

/** How kube-apiserver stores its objects in tenants. */
export interface KubernetesStorage {
  readonly endpoints: readonly string[];
  /** Endpoints of another tenant that holds only events. */
  readonly eventEndpoints?: readonly string[];
  readonly files: CredentialFiles;
}

/**
 * Flags of kube-apiserver (k8s.io/apiserver, pkg/server/options/etcd.go, v0.36.8). Other flags are best left at their
 * defaults; docs/guides/kubernetes.md explains each flag.
 */
export function kubeApiserverFlags({ endpoints, eventEndpoints, files }: KubernetesStorage): string[] {
  return [
    `--etcd-servers=${endpoints.join(',')}`,
    // The servers of one override are separated by semicolons, because commas separate overrides
    // (ParseEtcdServersOverrides).
    ...(eventEndpoints === undefined ? [] : [`--etcd-servers-overrides=/events#${eventEndpoints.join(';')}`]),
    `--etcd-cafile=${files.ca}`,
    `--etcd-certfile=${files.certificate}`,
    `--etcd-keyfile=${files.key}`,
    // The probe is a linearizable read. With the default of 2 s, a single leader election makes the server unready.
    '--etcd-readycheck-timeout=5s',
    // kube-apiserver reuses one lease for new events, by default for 60 s, even if a restore has removed that lease.
    '--lease-reuse-duration-seconds=10',
  ];
}
