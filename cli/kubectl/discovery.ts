import { groupOf } from '../data/kubernetes/resources.ts';
import { type ApiResource, byPriority, versionPartOf } from './catalog.ts';

/** The documents from which clients learn the resources, by path (https://kubernetes.io/docs/concepts/overview/kubernetes-api/#unaggregated-discovery). */
export function discoveryOf(resources: readonly ApiResource[]): Map<string, object> {
  const byVersion = Map.groupBy(resources, ({ apiVersion }) => apiVersion);
  const groups = [...Map.groupBy(byVersion.keys(), groupOf)]
    .filter(([name]) => name !== '')
    .map(([name, apiVersions]) => {
      const versions = apiVersions
        .sort(byPriority)
        .map((groupVersion) => ({ groupVersion, version: versionPartOf(groupVersion) }));
      return { name, versions, preferredVersion: versions[0] };
    });
  const documents = new Map<string, object>([
    // The backups do not record the version of Kubernetes.
    ['/version', { major: '0', minor: '0', gitVersion: 'v0.0.0-etcd-nanny' }],
    ['/api', { kind: 'APIVersions', versions: ['v1'] }],
    ['/apis', { apiVersion: 'v1', kind: 'APIGroupList', groups }],
  ]);
  for (const group of groups)
    documents.set(`/apis/${group.name}`, { apiVersion: 'v1', kind: 'APIGroup', ...group });
  for (const [groupVersion, served] of byVersion) {
    documents.set(groupVersion === 'v1' ? '/api/v1' : `/apis/${groupVersion}`, {
      apiVersion: 'v1',
      kind: 'APIResourceList',
      groupVersion,
      resources: served.map(({ plural, singular, isNamespaced, kind, shortNames, categories }) => ({
        name: plural,
        singularName: singular,
        namespaced: isNamespaced,
        kind,
        verbs: readingVerbs,
        shortNames,
        categories,
      })),
    });
  }
  return documents;
}

export const readingVerbs = ['get', 'list', 'watch'];
