import type { ChangeKind, Selection, UndoAction, UndoPreview } from '../../../lambdas/text/data/documents.ts';
import { inParallel } from '../../batches.ts';
import { CliError } from '../../errors.ts';
import type { Comparison } from '../comparison.ts';
import { Leaders } from '../leaders.ts';
import type { Selector } from '../selector.ts';
import { textOf } from '../text.ts';
import type { Cluster } from './cluster.ts';
import type { DividedRows } from './object-plan.ts';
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

/** Decides which keys an undo writes. It asks the cluster only whether leases still exist. @throws CliError */
export async function planUndo(
  tenantId: string,
  comparison: Comparison,
  selector: Selector,
  cluster: Pick<Cluster, 'isLeaseAlive'>,
  options: PlanOptions,
): Promise<UndoPlan> {
  const { limit = 20, deleteCreated } = options;
  const objects = selector.mayHaveObjects
    ? (await import('./object-plan.ts')).objectPlanner(tenantId, comparison, selector, options)
    : undefined;
  if (selector.hasUnmatchedName) throw new CliError(selector.unmatched().join('\n'), { code: 'not-found' });

  const skips = new Skips(limit);
  const candidates: number[] = [];
  for (let row = 0; row < comparison.rows; row += 1) {
    const key = comparison.keyOf(row);
    const kind = selector.matches(key) || objects?.isDependent(key) ? comparison.kindOf(row) : undefined;
    if (kind === undefined) continue;
    if (kind === 'created' && !deleteCreated) skips.add('created-since', key);
    else if (objects?.isTransient(key)) skips.add('transient', key);
    else candidates.push(row);
  }
  const rows = await withoutExpired(candidates, comparison, cluster, skips);
  const { plainRows, objectRows, kubernetes, notices, warnings } =
    objects?.divide(rows, skips) ?? allPlain(rows);

  const { from: to, to: asOf, interruptions } = comparison;
  const preview: UndoPreview = {
    tenantId,
    to,
    asOf,
    ...summarize(plainRows.concat(objectRows), comparison, limit),
    skipped: skips.all,
    notices: { items: notices.slice(0, limit), more: Math.max(0, notices.length - limit) },
    interruptions,
    warnings: [...comparison.warnings, ...selector.unmatched(), ...warnings],
  };
  return { preview, rows: plainRows, kubernetes };
}

function allPlain(plainRows: readonly number[]): DividedRows {
  return { plainRows, objectRows: [], kubernetes: undefined, notices: [], warnings: [] };
}

function summarize(
  rows: readonly number[],
  comparison: Comparison,
  limit: number,
): Pick<UndoPreview, 'counts' | 'writes'> {
  const counts = { recreate: 0, revert: 0, delete: 0 };
  const listed = new Leaders(limit, comparison.byKey);
  const actionOf = (row: number): UndoAction => actions[comparison.kindOf(row)!];
  for (const row of rows) {
    listed.add(row);
    counts[actionOf(row)] += 1;
  }
  const writes = listed.ranking((row) => ({ key: textOf(comparison.keyOf(row)), action: actionOf(row) }));
  return { counts, writes };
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
