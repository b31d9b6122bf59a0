import type { Objects } from './objects.ts';
import { type Put, quoted, type Stored, type Write } from './stored.ts';

export interface Notice {
  readonly key: string;
  readonly message: string;
}

type Check = (put: Put, after: (resource: string, name: string) => Stored | undefined) => string | undefined;

const claim: Check = ({ wanted: { facts }, current }, after) => {
  if (current !== undefined) return undefined;
  if (facts === undefined)
    return 'It cannot be read. Check that its volume still exists, and has the reclaim policy Retain.';
  if (facts.boundTo === undefined) return undefined;
  const [name, volume] = [quoted(facts.boundTo), after('persistentvolumes', facts.boundTo)];
  if (volume === undefined) {
    return `Its volume ${name} was deleted and does not come back, so the claim will be Lost. Restore the data from a backup of the volume, or delete the claim to get an empty one.`;
  }
  const { claim: bound, policy } = volume.facts?.volume ?? {};
  if (bound?.uid !== undefined && bound.uid !== facts.uid)
    return `Its volume ${name} belongs to another claim now, so this one will be Lost.`;
  const isBeingErased =
    policy !== undefined && policy !== 'Retain' && /^(Released|Failed)$/.test(volume.facts?.phase ?? '');
  return isBeingErased
    ? `Kubernetes has begun to delete its volume ${name}. Set that volume's reclaim policy to Retain at once.`
    : undefined;
};

/** By resource, the most serious first. */
const checks = new Map<string, Check>([
  ['persistentvolumeclaims', claim],
  [
    'persistentvolumes',
    ({ current }) =>
      current ? undefined : 'Only the object comes back. Check that its storage still exists.',
  ],
  [
    'jobs',
    ({ wanted: { facts }, current }) => {
      if (facts?.job === undefined)
        return 'It cannot be read. If it had not finished then, it will run again.';
      const keepsRunning = current?.facts?.job?.isFinished === false;
      return facts.job.isFinished || facts.job.isSuspended || keepsRunning
        ? undefined
        : 'This Job had not finished then, so it will run again.';
    },
  ],
  [
    'cronjobs',
    ({ wanted }) =>
      wanted.facts?.job?.isSuspended
        ? undefined
        : 'If a run was due after that state, this CronJob will run the latest one again, even if it has completed.',
  ],
  [
    'services',
    ({ wanted }) =>
      wanted.facts
        ? undefined
        : 'It cannot be read, and gets its old address and ports even if another Service has taken them.',
  ],
]);

/** What the user should know about the objects that these writes put back. */
export function noticesOf(objects: Objects, writes: readonly Write[]): Notice[] {
  const written = new Map(writes.map(({ key, wanted }) => [key, wanted]));
  const after = (resource: string, name: string) => {
    const key = objects.find(resource, '', name) ?? '';
    return written.has(key) ? written.get(key) : objects.now.get(key);
  };
  const all = [...written.values()].filter((wanted) => wanted !== undefined);
  const byResource = Map.groupBy(all, ({ place }) => place.resource);
  const ofObjects = [...checks].flatMap(([resource, check]) =>
    (byResource.get(resource) ?? []).flatMap((wanted) => {
      const message = check({ wanted, current: objects.now.get(wanted.key) }, after);
      return message === undefined ? [] : { key: wanted.key, message };
    }),
  );
  const ofNamespaces = [...new Set(all.map(({ place }) => place.namespace))].flatMap((name) => {
    const key = objects.find('namespaces', '', name);
    const message =
      'This namespace does not exist, and is not selected. Its objects are of no use until it is back.';
    return key === undefined || after('namespaces', name) ? [] : { key, message };
  });
  return [...ofNamespaces, ...ofObjects];
}
