import { join } from 'node:path';
import type { DataAnswer } from '../../client/api/documents.ts';
import { type Backups, type DataContext, withAccess } from '../data/backups.ts';
import { askForDownload, type DownloadRequest } from '../data/download-grant.ts';
import { type ObjectKey, objectAt, rootShownBy } from '../data/kubernetes/keys.ts';
import { ValueFile } from '../data/value-file.ts';
import type { DownloadGrant } from '../snapshot/download.ts';
import { CliError } from '../system/errors.ts';

/** The current version of one key. Texts are in Latin-1, so they sort as etcd's keys do. */
export interface Entry extends ObjectKey {
  readonly key: string;
  readonly revision: number;
  readonly offset: number;
  readonly bytes: number;
}

/** The Kubernetes objects of a tenant at one restore point. Close it. */
export interface StoredObjects {
  readonly revision: number;
  /** The time of the state. */
  readonly at: string;
  /** The other roots below which an API server stores objects. */
  readonly otherRoots: readonly string[];
  readonly isEmpty: boolean;
  /** In the order of their keys. */
  entriesOf(resource: string): readonly Entry[];
  valueOf(entry: Entry): Buffer;
  close(): void;
}

/** Reads the objects below a root. Their values stay in a temporary file that no longer has a name. @throws CliError */
export async function readStoredObjects(
  context: DataContext,
  request: DownloadRequest,
  root: string,
): Promise<StoredObjects> {
  const { grant, renew } = await askForDownload(context, request);
  const { to, tenantId } = request;
  const at = typeof to === 'string' && to !== 'newest' ? to : grant.pin.contentAt;
  const access = { grant: asDataAnswer(grant), renew: async () => asDataAnswer(await renew()) };
  return await withAccess(context, tenantId, access, async (backups) => {
    const values = new ValueFile(join(backups.directory, 'values'));
    try {
      const { entries, ...state } = await replay(backups, root, values);
      const byResource = Map.groupBy(entries, ({ resource }) => resource);
      for (const list of byResource.values()) list.sort((a, b) => (a.key < b.key ? -1 : 1));
      return {
        ...state,
        at,
        isEmpty: byResource.size === 0,
        entriesOf: (resource) => byResource.get(resource) ?? [],
        valueOf: ({ offset, bytes }) => values.read(offset, bytes),
        close: () => values.close(),
      };
    } catch (error) {
      values.close();
      throw error;
    }
  });
}

async function replay(backups: Backups, root: string, values: ValueFile) {
  const { pin } = backups.grant.points[0]!;
  const entries = new Map<string, Entry>();
  const roots = new Set<string | undefined>();
  const reached = await backups.replayPin(pin, ({ key: bytes, value, revision, isDeletion }) => {
    roots.add(rootShownBy(bytes));
    const place = objectAt(bytes, root);
    if (place === undefined) return;
    const key = bytes.toString('latin1');
    if (isDeletion) entries.delete(key);
    else entries.set(key, { key, revision, offset: values.append(value), bytes: value.length, ...place });
  });
  // Deltas can be pruned or lost between the API's answer and the download.
  if (reached < pin.expectedRevision) {
    throw new CliError(
      `The backups reached only revision ${reached} instead of ${pin.expectedRevision}. Try again.`,
      { code: 'download-failed' },
    );
  }
  const otherRoots = [...roots].filter((other) => other !== undefined).filter((other) => other !== root);
  return { entries: entries.values(), revision: reached, otherRoots };
}

/** A download grants one point and says nothing about the other backups. Unlike `readData`, it reaches deleted tenants. */
const asDataAnswer = ({ bucket, pin, gap, behind, credentials }: DownloadGrant): DataAnswer => ({
  bucket,
  points: [{ pin, gap, behind, shortfallSeconds: null }],
  incarnations: [{ number: pin.incarnation, deltas: pin.deltas ?? '', credentials }],
  now: pin.contentAt,
  windowFrom: pin.contentAt,
  shippedUntil: null,
  unconfirmedAfter: null,
  compactRevision: 0,
  backups: [],
  gaps: [],
});
