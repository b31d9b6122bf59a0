import { at, type JsonObject, listAt, textAt, without } from './json.ts';
import { hasFieldsOf } from './protobuf.ts';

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

/**
 * For one release after an API has graduated, Kubernetes stores it in the earlier version, which it does not serve by
 * default. The version in which a client wrote the object is served.
 */
export function inWrittenVersion(object: JsonObject): JsonObject {
  const written = listAt(object, 'metadata.managedFields').flatMap(
    (entry) => textAt(entry, 'apiVersion') ?? [],
  );
  const [kind, stored] = [String(object.kind), String(object.apiVersion)];
  const apiVersion = /alpha|beta/.test(stored)
    ? written.find((version) => hasFieldsOf(kind, version, stored))
    : undefined;
  return apiVersion === undefined ? object : { ...object, apiVersion };
}

/** The object in a form that `kubectl apply` accepts, whether or not the object still exists. */
export const manifestOf = (object: JsonObject): JsonObject =>
  without(inWrittenVersion(object), [...ofEveryKind, ...generatedFields(object)]);
