import { errorLimits } from '../../contracts/api/requests/limits.ts';
import type { FieldProblem } from '../../contracts/lib/errors.ts';
import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import { plural } from '../output/format.ts';
import { CliError } from '../system/errors.ts';
import { inFile } from './places.ts';
import type { Stated } from './read.ts';

/** A reason not to apply the files. */
export interface Mistake {
  readonly entry: Stated;
  readonly code: string;
  /** Either of fields below `spec`, or a sentence about the whole change. */
  readonly reason: FieldProblem | string;
}

/** @throws CliError that lists the first mistakes, if there are any */
export function refuseMistakes(mistakes: readonly Mistake[]): void {
  const [first] = mistakes;
  if (first === undefined) return;
  const shown = mistakes
    .slice(0, errorLimits.problems)
    .map(({ entry, reason }) =>
      typeof reason === 'string'
        ? { field: entry.tenantId, message: reason, text: `${entry.tenantId}: ${withoutFullStop(reason)}` }
        : inFile(entry, reason),
    );
  const start = `Nothing was changed, because of ${plural(mistakes.length, 'error')}`;
  const options = { code: first.code, problems: shown.map(({ field, message }) => ({ field, message })) };
  if (mistakes.length === 1) throw new CliError(`${start}: ${shown[0]!.text}.`, options);
  const among = shown.length < mistakes.length ? `. The first ${shown.length} are` : '';
  throw new CliError(`${start}${among}:`, { ...options, details: shown.map(({ text }) => text) });
}
