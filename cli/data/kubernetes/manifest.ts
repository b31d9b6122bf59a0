import { at, type JsonObject, listAt, without } from './json.ts';

export const lastApplied = ['metadata', 'annotations', 'kubectl.kubernetes.io/last-applied-configuration'];

/** What the API server sets. The owners are left out because the garbage collector deletes an object whose owners are gone. */
const ofEveryKind = [
  ['status'],
  lastApplied,
  ...['uid', 'resourceVersion', 'generation', 'selfLink', 'managedFields', 'ownerReferences'].map((name) => [
    'metadata',
    name,
  ]),
  ...['creationTimestamp', 'deletionTimestamp', 'deletionGracePeriodSeconds'].map((name) => [
    'metadata',
    name,
  ]),
];

const annotations = (...names: string[]) => names.map((name) => ['metadata', 'annotations', name]);

/** What refers to the old object's UID or to an allocation, so that it would be refused or would mislead. */
function generatedFields(object: JsonObject): string[][] {
  // A field that no manager owns was filled in by the API server.
  const isGiven = (name: string) =>
    JSON.stringify(listAt(object, 'metadata.managedFields')).includes(`"f:${name}"`);
  switch (`${object.apiVersion} ${object.kind}`) {
    case 'v1 Service':
      return [
        ...(at(object, 'spec.clusterIP') === 'None' || isGiven('clusterIP')
          ? []
          : [
              ['spec', 'clusterIP'],
              ['spec', 'clusterIPs'],
            ]),
        ...(isGiven('nodePort') ? [] : [['spec', 'ports', '*', 'nodePort']]),
        ...(isGiven('healthCheckNodePort') ? [] : [['spec', 'healthCheckNodePort']]),
      ];
    case 'v1 Pod':
      return [['spec', 'ephemeralContainers']];
    case 'v1 Secret':
      return annotations('kubernetes.io/service-account.uid');
    case 'v1 PersistentVolumeClaim':
      return annotations('pv.kubernetes.io/bind-completed', 'pv.kubernetes.io/bound-by-controller');
    // With the UID of a claim that is gone, the volume would be released, and deleted if that is its policy.
    case 'v1 PersistentVolume':
      return ['uid', 'resourceVersion'].map((name) => ['spec', 'claimRef', name]);
    case 'apps/v1 Deployment':
      return annotations('deployment.kubernetes.io/revision');
    // `validateGeneratedSelector` in Kubernetes' pkg/apis/batch/validation.
    case 'batch/v1 Job':
      return at(object, 'spec.manualSelector')
        ? []
        : [
            ['spec', 'selector'],
            ...['controller-uid', 'batch.kubernetes.io/controller-uid'].flatMap((label) => [
              ['metadata', 'labels', label],
              ['spec', 'template', 'metadata', 'labels', label],
            ]),
          ];
    default:
      return [];
  }
}

/** The object in a form that `kubectl apply` accepts, whether or not the object still exists. */
export const manifestOf = (object: JsonObject): JsonObject =>
  without(object, [...ofEveryKind, ...generatedFields(object)]);
