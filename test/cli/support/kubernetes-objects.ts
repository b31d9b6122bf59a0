/** A Kubernetes object in JSON, with its key. Its UID is its name unless `metadata` has another. */
export function object(path: string, metadata: object = {}, rest: object = {}): [key: string, value: string] {
  const name = path.split('/').at(-1);
  return [`/registry/${path}`, JSON.stringify({ metadata: { name, uid: name, ...metadata }, ...rest })];
}

export const encrypted = (path: string, text = '1'): [string, string] => [
  `/registry/${path}`,
  `k8s:enc:aesgcm:v1:one:${path}${text}`,
];

/** @param owners such as `Deployment/web` */
export const ownedBy = (...owners: string[]) => ({
  ownerReferences: owners.map((owner) => {
    const [kind, name] = owner.split('/');
    return {
      apiVersion: kind === 'Widget' ? 'example.com/v1' : 'v1',
      kind,
      name,
      uid: name,
      controller: true,
    };
  }),
});

export const terminating = { deletionTimestamp: '2026-01-01T00:00:00Z' };

export const volume = (name: string, policy: string, claim?: string, phase = claim ? 'Bound' : 'Available') =>
  object(
    `persistentvolumes/${name}`,
    {},
    {
      spec: {
        persistentVolumeReclaimPolicy: policy,
        claimRef: claim && { namespace: 'shop', name: claim, uid: claim },
      },
      status: { phase },
    },
  );

export const claim = (name: string, volumeName: string, metadata = {}) =>
  object(`persistentvolumeclaims/shop/${name}`, metadata, { spec: { volumeName } });
