import type {
  DiffDocument,
  KeyChange,
  Point,
  Selection,
  ValueOptions,
} from '../../client/text/data/documents.ts';
import { type Backups, type DataContext, withBackups } from './backups.ts';
import { ComparedAuthors } from './compared-authors.ts';
import { Comparison, type Side } from './comparison.ts';
import { objectAt } from './kubernetes/keys.ts';
import { Leaders } from './leaders.ts';
import { rootOf, Selector } from './selector.ts';
import { Skips } from './skips.ts';
import { textOf } from './text.ts';

export interface DiffOptions extends Selection, ValueOptions {
  readonly from: Point;
  /** @default newest */
  readonly to?: Point | undefined;
  /** The number of changes to list. All are counted. @default 100 */
  readonly limit?: number | undefined;
}

/** The keys that differ between two states of a tenant. @throws CliError */
export async function diff(
  context: DataContext,
  tenantId: string,
  options: DiffOptions,
): Promise<DiffDocument> {
  const { from, to = 'newest', limit = 100, values } = options;
  const selector = new Selector(options);
  const { storedValue, valueDiff } = values ? await import('./value-diff.ts') : {};
  const describe = async (backups: Backups, comparison: Comparison): Promise<DiffDocument> => {
    const [authors, skips] = [new ComparedAuthors(backups, comparison), new Skips(limit)];
    if (options.by !== undefined) await authors.keepChangesOf(options.by, selector.matches);
    authors.reportTo(skips, selector.matches);
    const counts = { created: 0, changed: 0, deleted: 0 };
    const listed = new Leaders(limit, comparison.byKey);
    for (let row = 0; row < comparison.rows; row += 1) {
      const kind = comparison.kindOf(row);
      if (kind === undefined) continue;
      counts[kind] += 1;
      listed.add(row);
    }
    const placeOf = (row: number) => objectAt(comparison.keyOf(row), rootOf(options));
    const versionOf = (row: number, side: Side): KeyChange[Side] => {
      const version = comparison.version(row, side);
      if (version === undefined) return null;
      const { revision, bytes } = version;
      return { revision, bytes, ...storedValue?.(comparison.value(row, side), placeOf(row), options) };
    };
    const diffOf = (row: number) => {
      const read = (side: Side) => comparison.version(row, side) && comparison.value(row, side);
      const found = valueDiff?.([read('before'), read('after')], placeOf(row), options);
      return found && { diff: found };
    };
    const lastAuthors = await authors.lastOf(listed.ranking((row) => row).items);
    const changes = listed.ranking((row) => ({
      key: textOf(comparison.keyOf(row)),
      kind: comparison.kindOf(row)!,
      author: lastAuthors.get(row)!,
      before: versionOf(row, 'before'),
      after: versionOf(row, 'after'),
      ...diffOf(row),
    }));
    const [{ interruptions }, warnings] = [
      comparison,
      [...comparison.warnings, ...authors.warnings, ...selector.unmatched()],
    ];
    return {
      tenantId,
      from: comparison.from,
      to: comparison.to,
      counts,
      changes,
      skipped: skips.all,
      interruptions,
      warnings,
    };
  };
  return await withBackups(context, tenantId, { purpose: 'diff', points: [from, to] }, async (backups) => {
    await selector.resolveTypes(backups);
    return await Comparison.read(backups, selector.matches, (comparison) => describe(backups, comparison));
  });
}
