import pMap from 'p-map';
import type { Listing } from '../../../client/text/data/documents.ts';
import type { World } from '../../system/world.ts';
import { crdResource } from '../kubernetes/keys.ts';
import type { ApiServer, Kind } from './api-server.ts';
import type { Objects } from './objects.ts';
import { printable, type Stored, type Write } from './stored.ts';

/** How long the API server gets to serve a kind after a write was taken back. */
const recoveryMs = 60_000;

/** Takes back the undo's write of this object. */
type TakeBack = (written: Stored, problem: string) => Promise<void>;

/** The kinds that the writes affect, by resource. */
function kindsOf(objects: Objects, writes: readonly Write[]): Map<string, Kind> {
  const kinds = new Map<string, Kind>();
  for (const object of writes.map(({ key, wanted }) => wanted ?? objects.now.get(key)!)) {
    const { resource, name } = object.place;
    kinds.set(resource, object);
    if (resource === crdResource) kinds.set(name, { place: { resource: name } });
  }
  return kinds;
}

/** Without the permission to list, an undo would not notice that it has broken a kind. @throws CliError */
export async function requireListable(
  api: ApiServer,
  objects: Objects,
  writes: readonly Write[],
): Promise<void> {
  const places = Map.groupBy(
    writes.map(({ key, wanted }) => (wanted ?? objects.now.get(key)!).place),
    ({ resource }) => resource,
  );
  await pMap(
    [...kindsOf(objects, writes)],
    ([resource, kind]) =>
      api.requireListable(kind, [
        ...new Set(places.get(resource)?.map(({ namespace }) => namespace) ?? ['']),
      ]),
    { concurrency: 4 },
  );
}

/**
 * Lists the kinds that the writes affect, as a client does.
 * @returns a function that lists them again after the writes, and takes back those that have broken a list
 * @throws CliError
 */
export async function listBefore(world: World, api: ApiServer, objects: Objects, writes: readonly Write[]) {
  const kinds = kindsOf(objects, writes);
  const before = new Map(
    await pMap([...kinds], async ([resource, kind]) => [resource, await api.list(kind)] as const, {
      concurrency: 4,
    }),
  );

  async function check(
    resource: string,
    written: readonly Stored[],
    takeBack: TakeBack,
  ): Promise<string | null> {
    const [kind, earlier] = [kinds.get(resource)!, before.get(resource)!];
    let results = await api.list(kind);
    const broken = () =>
      [...results].find(([version, problem]) => problem && earlier.size > 0 && !earlier.get(version));
    const awaitRecovery = async (ms: number) => {
      for (
        const end = world.now().getTime() + ms;
        broken() && world.now().getTime() < end;
        results = await api.list(kind)
      )
        await world.sleep(1_000);
    };
    await awaitRecovery(1_000);
    const definition = written.filter(
      ({ place }) => place.resource === crdResource && place.name === resource,
    );
    for (const suspects of [definition, written.filter(({ place }) => place.resource === resource)]) {
      const [version, problem] = broken() ?? [];
      if (!version || !problem) break;
      const wasTakenBack = await pMap(
        suspects,
        async (suspect) => {
          const isCause = suspects === definition || (await api.failsToRead(suspect, version));
          if (isCause) await takeBack(suspect, problem);
          return isCause;
        },
        { concurrency: 4 },
      );
      if (wasTakenBack.includes(true)) await awaitRecovery(recoveryMs);
    }
    if (results.size === 0 && objects.list(resource).length > 0)
      return 'The API server does not serve this kind.';
    return [...results.values()].find(Boolean) ?? null;
  }

  return async (written: readonly Stored[], takeBack: TakeBack): Promise<Listing[]> => {
    await api.discover();
    return await pMap(
      [...kinds.keys()],
      async (resource) => ({
        kind: printable(resource),
        problem: await check(resource, written, takeBack),
      }),
      { concurrency: 4 },
    );
  };
}
