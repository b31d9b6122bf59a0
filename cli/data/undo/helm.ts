import { shellWord } from '../../../contracts/api/shell-word.ts';
import type { Objects } from './objects.ts';
import { printable, type Stored, type Write } from './stored.ts';

/** Helm keeps each revision of a release in a Secret or a ConfigMap (`makeKey` in its pkg/storage/storage.go). */
function recordOf({ place: { resource, namespace, name } }: Stored) {
  const [, release, revision] = /^sh\.helm\.release\.v1\.(.+)\.v(\d+)$/.exec(name) ?? [];
  return release && ['secrets', 'configmaps'].includes(resource)
    ? { id: `${namespace}/${release}`, revision: Number(revision) }
    : undefined;
}

/** If Helm has added a revision that stays, an earlier record would give the release two deployed revisions. */
export function sparingHelm(
  objects: Objects,
  writes: readonly Write[],
): { writes: Write[]; warnings: string[] } {
  const deleted = new Set(
    writes.filter(({ wanted, obstacle }) => !wanted && !obstacle).map(({ key }) => key),
  );
  const records = Map.groupBy([...objects.now.values()].filter(recordOf), (each) => recordOf(each)!.id);
  const isNew = ({ key }: Stored) => !objects.before.has(key) || objects.isGone(key);
  const hasMovedOn = (id = '') => records.get(id)?.some((each) => isNew(each) && !deleted.has(each.key));
  const releases = new Set(
    writes.flatMap(({ wanted }) => (wanted && (recordOf(wanted)?.id ?? wanted.facts?.helmRelease)) ?? []),
  );
  return {
    writes: writes.map((write) =>
      write.wanted && hasMovedOn(recordOf(write.wanted)?.id)
        ? { ...write, obstacle: { reason: 'helm-record' } }
        : write,
    ),
    warnings: [...releases].filter(hasMovedOn).map((id) => {
      const [namespace, name] = id.split('/').map((part) => shellWord(printable(part)));
      const earlier = records.get(id)!.flatMap((each) => (isNew(each) ? [] : recordOf(each)!.revision));
      const advice =
        earlier.length === 0
          ? 'Use helm upgrade with the earlier chart and values.'
          : `To roll it back: helm rollback ${name} ${Math.max(...earlier)} --namespace ${namespace}`;
      return `Helm has changed the release ${name} since, and will not know about this undo. ${advice}`;
    }),
  };
}
