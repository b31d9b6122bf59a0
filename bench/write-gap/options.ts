import { type GapRow, gapRows, isPlanned } from '../../test/e2e/support/recovery-times/write-gaps.ts';

export interface GapOptions {
  readonly rows: readonly GapRow[];
  readonly gib: number;
  readonly withKubernetes: boolean;
}

export const writeGapUsage = `--gib 0 to 5, --with kubernetes and --row planned,${gapRows.join(',')}`;

/** @returns the options, or a message if one is invalid */
export function readGapOptions(values: Readonly<Partial<Record<string, string>>>): GapOptions | string {
  const names = (values.row?.split(',') ?? gapRows).flatMap((name) =>
    name === 'planned' ? gapRows.filter(isPlanned) : [name],
  );
  const unknown = names.find((name) => !gapRows.some((row) => row === name));
  if (unknown !== undefined)
    return `There is no row "${unknown}". --row takes one or more of planned, ${gapRows.join(', ')}, separated by commas.`;
  const gib = Number(values.gib ?? 1);
  if (!(gib >= 0 && gib <= 5)) return '--gib is a number from 0 to 5.';
  if (![undefined, 'kubernetes'].includes(values.with)) return '--with takes only "kubernetes".';
  return {
    rows: gapRows.filter((row) => names.includes(row)),
    gib,
    withKubernetes: values.with !== undefined,
  };
}
