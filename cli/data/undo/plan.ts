import type { ChangeKind, Selection, UndoAction, UndoPreview } from '../../../lambdas/text/data/documents.ts';
import { inParallel } from '../../batches.ts';
import { CliError } from '../../errors.ts';
import type { Comparison } from '../comparison.ts';
import { objectAt } from '../kubernetes/keys.ts';
import { Leaders } from '../leaders.ts';
import type { Selector } from '../selector.ts';
import { textOf } from '../text.ts';
import type { Cluster } from './cluster.ts';
import type { ObjectPlan } from './put-back.ts';
import { Skips } from './skips.ts';

export interface PlanOptions extends Selection {
  /** Also deletes the keys that were created since. */
  readonly deleteCreated?: boolean | undefined;
  /** Also selects the Kubernetes objects that the selected ones owned or contained. */
  readonly withDependents?: boolean | undefined;
  /** The number of keys to list. All are counted. @default 20 */
  readonly limit?: number | undefined;
}

export interface UndoPlan {
  readonly preview: UndoPreview;
  /** The rows of the comparison to write as plain keys. */
  readonly rows: readonly number[];
  /** Undefined if there is no Kubernetes object to write. */
  readonly kubernetes: ObjectPlan | undefined;
}

const actions: Record<ChangeKind, UndoAction> = { deleted: 'recreate', changed: 'revert', created: 'delete' };

/** Old events and locks would mislead, and the API server maintains its own leases and allocations. */
const transientResources = new Set([
  'events',
  'leases',
  'masterleases',
  'peerserverleases',
  'ranges',
  'ipaddresses',
]);
/** The namespaced objects that matter to an undo in another namespace. */
const sharedResources = new Set(['services']);

/**
 * The Kubernetes objects that an undo reads besides the selected ones, because they decide what is safe: owners, volumes,
 * and the Services that hold addresses.
 */
export function surroundingsOf(
  selector: Selector,
  { namespace, names = [] }: Selection,
): (key: Buffer) => boolean {
  if (!selector.mayHaveObjects) return () => false;
  // A name may be that of a cluster-scoped object, which can own objects in any namespace.
  const only = names.length === 0 ? namespace : undefined;
  return (key) => {
    const place = objectAt(key, selector.root);
    if (place === undefined || transientResources.has(place.resource)) return false;
    return only === undefined || ['', only].includes(place.namespace) || sharedResources.has(place.resource);
  };
}

/** Decides which keys an undo writes. It asks the cluster only whether leases still exist. @throws CliError */
export async function planUndo(
  tenantId: string,
  comparison: Comparison,
  selector: Selector,
  cluster: Pick<Cluster, 'isLeaseAlive'>,
  options: PlanOptions,
): Promise<UndoPlan> {
  const { limit = 20, deleteCreated, namespace, withDependents } = options;
  const kubernetes = selector.mayHaveObjects ? await import('./object-plan.ts') : undefined;
  const objects = kubernetes && new kubernetes.Objects(comparison, selector.root);
  if (namespace !== undefined && objects && !options.names?.length)
    kubernetes.checkNamespace(tenantId, comparison, objects, namespace);
  if (selector.hasUnmatchedName) throw new CliError(selector.unmatched().join('\n'), { code: 'not-found' });
  const nameOf = (row: number) => comparison.keyOf(row).toString('latin1');
  const bufferOf = (key: string) => Buffer.from(key, 'latin1');
  const dependents =
    withDependents && objects
      ? kubernetes.dependentsOf(objects, (key) => selector.matches(bufferOf(key)))
      : undefined;

  const skips = new Skips(limit);
  const candidates: number[] = [];
  for (let row = 0; row < comparison.rows; row += 1) {
    const key = comparison.keyOf(row);
    const isSelected = selector.matches(key) || (dependents?.has(nameOf(row)) && !selector.isExcluded(key));
    const kind = isSelected ? comparison.kindOf(row) : undefined;
    if (kind === undefined) continue;
    if (kind === 'created' && !deleteCreated) skips.add('created-since', key);
    else if (objects && transientResources.has(objectAt(key, selector.root)?.resource ?? ''))
      skips.add('transient', key);
    else candidates.push(row);
  }
  const leased = await withoutExpired(candidates, comparison, cluster, skips);

  const isObject = (row: number) =>
    [objects?.before, objects?.now].some((state) => state?.get(nameOf(row))?.isObject);
  const wanted = leased
    .filter(isObject)
    .map((row) => ({ key: nameOf(row), wanted: objects!.before.get(nameOf(row)) }));
  const refused = objects && kubernetes.skipsAmong(objects, wanted, Date.parse(comparison.to.at));
  for (const [key, { reason, detail }] of refused ?? []) skips.add(reason, bufferOf(key), detail);
  const writes = wanted.filter(({ key }) => !refused!.has(key));
  const notices = objects ? kubernetes.noticesOf(objects, writes) : [];

  const rows = refused?.size ? leased.filter((row) => !refused.has(nameOf(row))) : leased;
  const counts = { recreate: 0, revert: 0, delete: 0 };
  const listed = new Leaders(limit, comparison.byKey);
  const actionOf = (row: number): UndoAction => actions[comparison.kindOf(row)!];
  for (const row of rows) {
    listed.add(row);
    counts[actionOf(row)] += 1;
  }
  const { from: to, to: asOf, interruptions } = comparison;
  const preview: UndoPreview = {
    tenantId,
    to,
    asOf,
    counts,
    writes: listed.ranking((row) => ({ key: textOf(comparison.keyOf(row)), action: actionOf(row) })),
    skipped: skips.all,
    notices: {
      items: notices.slice(0, limit).map(({ key, message }) => ({ key: textOf(bufferOf(key)), message })),
      more: Math.max(0, notices.length - limit),
    },
    interruptions,
    warnings: [
      ...comparison.warnings,
      ...selector.unmatched(),
      ...(objects ? kubernetes.warningsOf(objects, writes, options) : []),
    ],
  };
  const isFollowed = surroundingsOf(selector, options);
  return {
    preview,
    rows: writes.length === 0 ? rows : rows.filter((row) => !isObject(row)),
    kubernetes:
      objects && writes.length > 0 ? { objects, writes, revision: asOf.revision, isFollowed } : undefined,
  };
}

async function withoutExpired(
  rows: readonly number[],
  comparison: Comparison,
  cluster: Pick<Cluster, 'isLeaseAlive'>,
  skips: Skips,
): Promise<number[]> {
  const leaseOf = (row: number): bigint => comparison.version(row, 'before')?.lease ?? 0n;
  const leases = [...new Set(rows.map(leaseOf))].filter((lease) => lease !== 0n);
  const isAlive = await inParallel(leases, 16, (lease) => cluster.isLeaseAlive(lease));
  const expired = new Set(leases.filter((_, n) => !isAlive[n]));
  for (const row of rows) if (expired.has(leaseOf(row))) skips.add('lease-expired', comparison.keyOf(row));
  return rows.filter((row) => !expired.has(leaseOf(row)));
}
