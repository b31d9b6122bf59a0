import * as z from 'zod';
import { problemsOf } from '../../../../contracts/api/requests/issues.ts';
import { type FieldProblem, InvalidRequestError } from '../../../../contracts/lib/errors.ts';
import { type Labels, labelsSchema } from '../../../../contracts/spec/labels.ts';
import type { ApiDeps } from '../../../api-kit/deps.ts';
import { readSpecBody, type SpecBody, specBodySchema } from '../../../api-kit/spec-body.ts';

const labelChangesSchema = z.record(labelsSchema.keyType, labelsSchema.valueType.nullable());

export const patchBodySchema = specBodySchema.extend({ labelChanges: labelChangesSchema.optional() });

export interface PatchBody extends SpecBody {
  /** Labels to set, or with null to remove. All other labels are kept. */
  readonly labelChanges?: z.infer<typeof labelChangesSchema> | undefined;
}

export function readPatchBody(
  raw: unknown,
  deps: Pick<ApiDeps, 'versions'>,
): { value: PatchBody; problems: readonly FieldProblem[] } {
  if (typeof raw !== 'object' || raw === null || !('labelChanges' in raw)) return readSpecBody(raw, deps);
  const { labelChanges, ...rest } = raw;
  const parsed = labelChangesSchema.safeParse(labelChanges);
  const { value, problems } = readSpecBody(rest, deps);
  const conflict = { field: 'labelChanges', message: 'cannot be combined with spec.labels' };
  return {
    value: { ...value, labelChanges: parsed.data },
    problems: [
      ...problems,
      ...(parsed.success ? [] : problemsOf(parsed.error, 'labelChanges')),
      ...(value.input.labels === undefined ? [] : [conflict]),
    ],
  };
}

/**
 * Turns `labelChanges` into the full set of labels. Call it with the record that is about to be written, so that a
 * concurrent change to another label survives.
 * @throws InvalidRequestError if the tenant would have too many labels
 */
export function withLabelChanges({ labelChanges, ...body }: PatchBody, current: Labels = {}): SpecBody {
  if (labelChanges === undefined) return body;
  const kept = Object.entries({ ...current, ...labelChanges }).filter(([, value]) => value !== null);
  const parsed = labelsSchema.safeParse(Object.fromEntries(kept));
  if (!parsed.success) {
    const problems = problemsOf(parsed.error, 'spec.labels');
    throw new InvalidRequestError(`The number of labels ${problems[0]?.message}.`, problems);
  }
  const labels = kept.length === 0 ? null : parsed.data;
  return { ...body, input: { ...body.input, labels }, resolved: { ...body.resolved, labels } };
}
