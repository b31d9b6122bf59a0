import { join } from 'node:path';
import type {
  HistoryDocument,
  KeyVersion,
  Selection,
  ValueOptions,
} from '../../client/text/data/documents.ts';
import { beginningOf } from '../../contracts/api/backups/backup.ts';
import { unknownAuthor } from '../../contracts/delta/authors.ts';
import { UsageError } from '../system/errors.ts';
import { readAuthors } from './authors.ts';
import { type Backups, type DataContext, withBackups } from './backups.ts';
import { type End, type Found, Search, type SearchOptions } from './history-search.ts';
import { originOf, outageWarnings, restoresBetween } from './interruptions.ts';
import { objectAt } from './kubernetes/keys.ts';
import { Selector } from './selector.ts';
import { bytesOf, textOf } from './text.ts';
import { UserSearch } from './user-search.ts';
import { ValueFile } from './value-file.ts';

export interface HistoryOptions extends Selection, ValueOptions {
  /** A time. @default the start of the point-in-time window */
  readonly since?: string | undefined;
  /** Later revisions are left out. */
  readonly revision?: number | undefined;
  /** The number of versions. @default 50 */
  readonly limit?: number | undefined;
}

/** The versions of the selected keys according to the backups, whatever etcd has compacted. @throws CliError */
export async function history(
  context: DataContext,
  tenantId: string,
  options: HistoryOptions,
): Promise<HistoryDocument> {
  const { limit = 50, revision: upTo = Number.POSITIVE_INFINITY, names = [], keys = [] } = options;
  const selector = new Selector(options);
  if (selector.isEverything && options.by === undefined) {
    throw new UsageError(
      'Name a key or a Kubernetes object, or choose the keys with --prefix, --namespace or --by.',
    );
  }
  const request = { purpose: 'history', untilRevision: options.revision } as const;
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  return await withBackups(context, tenantId, request, async (backups) => {
    const values = options.values ? new ValueFile(join(backups.directory, 'values')) : undefined;
    try {
      const search = () =>
        find(backups, selector, { since: options.since, by: options.by, limit, upTo, values });
      // A lone name is most often a plain key, whose search needs no types and so no further pass over the backups.
      const mayBeKey = selector.isOneKey && options.namespace === undefined;
      let result = mayBeKey ? await search() : undefined;
      if (result === undefined || (result.found.length === 0 && names[0]?.includes('/'))) {
        await selector.resolveTypes(backups);
        if (result === undefined || selector.namesObjects) result = await search();
      }
      const { found, listed, warnings, ...rest } = result;
      const key = selector.isOneKey ? (found[0]?.key ?? textOf(bytesOf([...names, ...keys][0]!))) : null;
      const versions = await describe(backups, listed, found, selector.root, options);
      // The search may have ended before it met a key, and the list says so if one plain key has no version.
      const isClear = rest.hasMore || options.by !== undefined || (mayBeKey && !selector.namesObjects);
      return {
        tenantId,
        key,
        ...(options.by !== undefined && { by: options.by }),
        versions,
        ...rest,
        warnings: [...warnings, ...outageWarnings(backups.grant), ...(isClear ? [] : selector.unmatched())],
      };
    } finally {
      values?.close();
    }
  });
}

// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
async function find(backups: Backups, selector: Selector, options: SearchOptions) {
  const { incarnations, backups: manifests, windowFrom, gaps } = backups.grant;
  const { limit, by } = options;
  const search =
    by === undefined
      ? new Search(backups, selector, options)
      : new UserSearch(backups, selector, { ...options, by });
  const since = options.since !== undefined && options.since > windowFrom ? options.since : windowFrom;
  let oldest = incarnations[0]!.number;
  let reached = since;
  /** The state that a later incarnation continued from, and when. Later changes were rolled back. */
  let origin: (End & { incarnation: number }) | undefined;
  for (const { number } of incarnations) {
    const fulls = backups.fullsSince(number, since);
    const isAncestor = origin === undefined || origin.incarnation === number;
    await search.run(fulls, origin && (isAncestor ? origin : { ...origin, revision: 0 }));
    const madeOf = originOf(manifests, number);
    if (isAncestor) origin = madeOf && { ...madeOf, contentAt: beginningOf(manifests, number)!.contentAt };
    [oldest, reached] = [number, fulls[0]!.contentAt];
    if (search.hasEnough || reached <= since) break;
  }
  const found = search.versions();
  const ended = new Set<string>();
  const wanted = found.filter(({ key, at, isHidden }) => {
    if (isHidden || ended.has(key)) return false;
    if (options.since !== undefined && at <= since) ended.add(key);
    return true;
  });
  const listed = wanted.slice(0, limit);
  const hasMore = wanted.length > limit;
  const start = hasMore
    ? listed.at(-1)!.at
    : options.since !== undefined && reached < since
      ? since
      : reached;
  const untimed = gaps
    .filter(({ cause }) => cause === 'untimed')
    .map((gap) => ({ kind: 'gap' as const, ...gap }));
  const interruptions = [
    ...restoresBetween(manifests, oldest, Number.POSITIVE_INFINITY),
    ...search.gaps,
    ...untimed,
  ];
  return {
    found,
    listed,
    since: start,
    hasMore,
    interruptions: interruptions.filter((each) => (each.kind === 'gap' ? each.until : each.at) > start),
    warnings: search.warnings,
  };
}

/** After a restore, a version follows the restored one and not those that were rolled back. */
function predecessorsIn(newestFirst: readonly Found[]): Map<Found, Found | undefined> {
  const [last, lastKept] = [new Map<string, Found>(), new Map<string, Found>()];
  const predecessors = new Map<Found, Found | undefined>();
  for (const version of newestFirst.toReversed()) {
    const { key, rolledBack } = version;
    predecessors.set(version, (rolledBack ? last : lastKept).get(key));
    last.set(key, version);
    if (!rolledBack) lastKept.set(key, version);
  }
  return predecessors;
}

async function describe(
  backups: Backups,
  listed: readonly Found[],
  found: readonly Found[],
  root: string,
  options: ValueOptions,
): Promise<KeyVersion[]> {
  const { storedValue, valueDiff } = options.values ? await import('./value-diff.ts') : {};
  const predecessors = predecessorsIn(found);
  const authorAt = await readAuthors(
    backups,
    listed.flatMap(({ delta }) => delta ?? []),
  );
  return listed.map((version) => {
    const { key, revision, put, at, isTimeKnown, rolledBack } = version;
    const value = options.values ? put?.read() : undefined;
    const replaced = predecessors.get(version);
    const place = objectAt(bytesOf(key), root);
    const diff = value && valueDiff?.([replaced?.put?.read(), value], place, options);
    return {
      key,
      revision,
      kind: put ? 'put' : 'delete',
      author: version.delta ? authorAt(revision) : unknownAuthor,
      at,
      isTimeKnown,
      bytes: put?.bytes ?? 0,
      lease: put?.lease ? BigInt.asUintN(64, put.lease).toString(16) : null,
      rolledBack,
      ...(value && storedValue?.(value, place, options)),
      ...(diff && { diff }),
    };
  });
}
