import { type SlowRow, slowRows } from '../../test/e2e/support/recovery-times/slow-members.ts';
import {
  type GapRow,
  gapRows,
  isPlanned,
  publishedRows,
} from '../../test/e2e/support/recovery-times/write-gaps.ts';

export interface GapOptions {
  readonly rows: readonly GapRow[];
  readonly slowRows: readonly SlowRow[];
  readonly gib: number;
  readonly withKubernetes: boolean;
  /** An earlier commit that is measured first. */
  readonly release: string | undefined;
}

const groups = new Map<string, readonly string[]>([
  ['published', publishedRows],
  ['planned', gapRows.filter(isPlanned)],
  ['slow', slowRows],
]);
const allRows: readonly string[] = [...gapRows, ...slowRows];

export const writeGapUsage = `--gib 0 to 5, --with kubernetes, --release COMMIT and --row published,planned,slow,${allRows.join(',')}`;

/** @returns the options, or a message if one is invalid */
export function readGapOptions(values: Readonly<Partial<Record<string, string>>>): GapOptions | string {
  const names = (values.row?.split(',') ?? allRows).flatMap((name) => groups.get(name) ?? [name]);
  const unknown = names.find((name) => !allRows.includes(name));
  if (unknown !== undefined)
    return `There is no row "${unknown}". --row takes one or more of published, planned, slow, ${allRows.join(', ')}, separated by commas.`;
  const gib = Number(values.gib ?? 1);
  if (!(gib >= 0 && gib <= 5)) return '--gib is a number from 0 to 5.';
  if (![undefined, 'kubernetes'].includes(values.with)) return '--with takes only "kubernetes".';
  return {
    rows: gapRows.filter((row) => names.includes(row)),
    slowRows: slowRows.filter((row) => names.includes(row)),
    gib,
    withKubernetes: values.with !== undefined,
    release: values.release,
  };
}
