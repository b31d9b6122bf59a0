import { crdResource } from '../kubernetes/keys.ts';
import type { Objects } from './objects.ts';
import type { Stored, Write } from './stored.ts';

/*
 * The order in which an undo writes objects.
 *
 * The garbage collector remembers the owners that were deleted, and never forgets that one has returned
 * (`absentOwnerCache` in Kubernetes' pkg/controller/garbagecollector). It consults that memory when it sees an object
 * before the object's owner: it then examines the owner, and deletes it if the owner's own owner is remembered. Each kind
 * has its own watch, so the order of the writes is not enough. After an object that has an owner, the collector needs time
 * before it gets that object's dependents.
 */

/** Writes that follow each other at once. Families may be written concurrently. */
export type Family = readonly Write[];

/** When an undo wrote a key, and whether that brought the object back from a deletion, be it complete or under way. */
export interface Written {
  readonly atMs: number;
  readonly hasRevived: boolean;
}

export interface Progress {
  readonly written: ReadonlyMap<string, Written>;
  /** The controllers have probably seen the writes before this time. */
  readonly seenUpToMs: number;
  readonly nowMs: number;
}

/** For the API server to serve a CustomResourceDefinition, or for a deletion that is under way to end its last pass. */
const containerMs = 3_000;
/** The garbage collector looks for new kinds every 30 s (cmd/kube-controller-manager/app/core.go), and then lists them. */
export const discoveryMs = 35_000;

/** Controllers would create these anew for a workload that came first. */
const usedByWorkloads = [
  'persistentvolumes',
  'persistentvolumeclaims',
  'serviceaccounts',
  'secrets',
  'configmaps',
];

/** For encrypted objects: the usual owners first. `*` is a custom resource, and `?` any other built-in one. */
const usualOrder = [
  ...[
    'persistentvolumes',
    'serviceaccounts',
    '*',
    'cronjobs',
    'deployments',
    'statefulsets',
    'daemonsets',
    'services',
    '?',
  ],
  ...['jobs', 'replicasets', 'secrets', 'configmaps', 'pods', 'persistentvolumeclaims'],
  ...['controllerrevisions', 'endpoints', 'endpointslices'],
];
const rankOf = ({ place: { resource } }: Stored): number =>
  usualOrder.indexOf(usualOrder.includes(resource) ? resource : resource.includes('.') ? '*' : '?');

/**
 * Readable objects come first, and then encrypted ones, whose owners may be any of those. A deleted namespace comes after
 * its objects. Until then the API server lets no controller create anything in it, so none can take the name of an object
 * that is about to return (k8s.io/apiserver, pkg/admission/plugin/namespace/lifecycle). Deletions come last, because an
 * object may have adopted others that are yet to be reverted.
 */
const tiers = ['readable', 'unreadable', 'namespace', 'deletion'] as const;

function tierOf({ key, wanted }: Write, objects: Objects): (typeof tiers)[number] {
  if (wanted === undefined) return 'deletion';
  if (wanted.place.resource === 'namespaces') return objects.now.has(key) ? 'readable' : 'namespace';
  return wanted.facts !== undefined || wanted.place.resource === crdResource ? 'readable' : 'unreadable';
}

/** The writes that can be made now. None, if all of them have to wait for the controllers. */
export function nextWave(objects: Objects, pending: readonly Write[], progress: Progress): Family[] {
  const byKey = new Map(pending.map((write) => [write.key, write]));
  const blockersOf = ({ wanted }: Write): string[] =>
    wanted === undefined
      ? []
      : [
          ...objects.ownerKeys(wanted),
          ...objects
            .containersOf(wanted.place)
            .filter((key) => byKey.has(key) && tierOf(byKey.get(key)!, objects) !== 'namespace'),
        ].filter((key) => byKey.get(key)?.wanted !== undefined);
  const unblocked = pending.filter((write) => blockersOf(write).length === 0);
  // If every object waits for another, they own each other.
  const byTier = Map.groupBy(unblocked.length > 0 ? unblocked : pending, (write) => tierOf(write, objects));
  const tier = tiers.find((each) => byTier.has(each));
  if (tier === undefined) return [];
  const writes = byTier.get(tier)!;
  const isDue = ({ wanted }: Write) => wanted === undefined || hasWaited(wanted, objects, progress);
  if (tier === 'readable') return familiesOf(writes.filter(isDue), pending.filter(isDue), blockersOf);

  if ([...progress.written.values()].some(({ atMs }) => atMs > progress.seenUpToMs)) return [];
  if (tier === 'unreadable') return unreadableWave(writes, objects, progress);
  const age = ({ key }: Write) => objects.now.get(key)?.createRevision ?? 0;
  return writes
    .filter(isDue)
    .sort((a, b) => age(b) - age(a))
    .map((write) => [write]);
}

const hasNoOwner = (object: Stored | undefined): boolean => object?.facts?.owners.length === 0;

function hasWaited(wanted: Stored, objects: Objects, progress: Progress): boolean {
  const isOwnerSeen = (key: string) => {
    const owner = objects.now.get(key);
    if (owner === undefined || hasNoOwner(owner)) return true;
    return (
      (progress.written.get(key)?.atMs ?? 0) <= progress.seenUpToMs && isKindWatched(owner, objects, progress)
    );
  };
  const containers = objects.containersOf(wanted.place);
  return (
    containers.every((key) => isRevivedFor(containerMs, key, progress)) &&
    objects.ownerKeys(wanted).every(isOwnerSeen)
  );
}

function isRevivedFor(ms: number, key: string, { written, nowMs }: Progress): boolean {
  const write = written.get(key);
  return !write?.hasRevived || write.atMs + ms <= nowMs;
}

const isKindWatched = ({ place }: Stored, objects: Objects, progress: Progress): boolean =>
  isRevivedFor(discoveryMs, objects.find(crdResource, '', place.resource) ?? '', progress);

/** The dependents of an object without owners follow it at once, so that its controller has little time to replace them. */
function familiesOf(
  ready: readonly Write[],
  due: readonly Write[],
  blockersOf: (write: Write) => string[],
): Family[] {
  const urgency = ({ wanted }: Write) => Number(!usedByWorkloads.includes(wanted!.place.resource));
  const inOrder = (writes: readonly Write[]) =>
    writes.toSorted((a, b) => urgency(a) - urgency(b) || a.wanted!.createRevision - b.wanted!.createRevision);
  const families = new Map(inOrder(ready).map((write) => [write.key, [write]]));
  const canLead = ({ wanted }: Write) =>
    hasNoOwner(wanted) && !['namespaces', crdResource].includes(wanted!.place.resource);
  for (const write of inOrder(due.filter(({ key, wanted }) => wanted?.facts && !families.has(key)))) {
    const [owner, other] = blockersOf(write);
    const family = other === undefined ? families.get(owner!) : undefined;
    if (family !== undefined && canLead(family[0]!)) family.push(write);
  }
  return [...families.values()];
}

/** One resource at a time. Custom resources may own each other, so they are written in the order of their creation. */
function unreadableWave(writes: readonly Write[], objects: Objects, progress: Progress): Family[] {
  const sorted = writes.toSorted(
    (a, b) => rankOf(a.wanted!) - rankOf(b.wanted!) || a.wanted!.createRevision - b.wanted!.createRevision,
  );
  const first = sorted[0]!.wanted!;
  const wave = sorted.filter(({ wanted }) =>
    usualOrder[rankOf(first)] === '?'
      ? rankOf(wanted!) === rankOf(first)
      : wanted!.place.resource === first.place.resource,
  );
  const possibleOwners = [...progress.written.keys()]
    .flatMap((key) => objects.now.get(key) ?? [])
    .filter((each) => !hasNoOwner(each));
  const isDue =
    wave.every(({ wanted }) => hasWaited(wanted!, objects, progress)) &&
    possibleOwners.every((owner) => isKindWatched(owner, objects, progress));
  return !isDue ? [] : first.place.resource.includes('.') ? [wave] : wave.map((write) => [write]);
}
