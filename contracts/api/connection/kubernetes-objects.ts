/** A Kubernetes object, as `kubectl apply` takes it. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly type?: string;
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: object;
}

/** The input of formats for systems that read their credentials from Secrets. All credentials are in PEM. */
export interface SecretsInput {
  /** Name of the cluster or DataStore. The names of the Secrets begin with it. */
  readonly name: string;
  readonly namespace: string;
  readonly endpoints: readonly string[];
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  /** One of `spec.clientCas` with its key, for a system that signs certificates itself. */
  readonly signer?: { readonly certificate: string; readonly key: string } | undefined;
}

export function secret(
  metadata: Manifest['metadata'],
  files: Readonly<Record<string, string>>,
  type: 'Opaque' | 'kubernetes.io/tls' = 'Opaque',
): Manifest {
  const data = Object.fromEntries(Object.entries(files).map(([name, pem]) => [name, btoa(pem)]));
  return { apiVersion: 'v1', kind: 'Secret', metadata, type, data };
}
