import * as z from 'zod';
import { problemsOf } from '../../contracts/api/requests/issues.ts';
import { type ReadSpec, readSpec, specInputSchema } from '../../contracts/api/requests/spec-input.ts';
import type { FieldProblem } from '../../contracts/lib/errors.ts';
import type { ApiDeps } from './deps.ts';

/** Removes old members without waiting for clients to discover the new ones. */
const fast = z.boolean().optional();

export const specBodySchema = z.strictObject({ spec: specInputSchema.optional(), fast });

const outer = z.strictObject({ spec: z.unknown().optional(), fast });

export interface SpecBody extends ReadSpec {
  readonly fast: boolean;
}

/** The spec is parsed separately, so that problems inside and outside it are reported together. */
export function readSpecBody(
  raw: unknown,
  deps: Pick<ApiDeps, 'versions' | 'tenantDefaults'>,
): { value: SpecBody; problems: readonly FieldProblem[] } {
  const parsed = outer.safeParse(raw);
  const problems = parsed.success
    ? []
    : problemsOf(parsed.error).map((problem) =>
        problem.field === '' ? { field: 'body', message: problem.message } : problem,
      );
  const isObject = typeof raw === 'object' && raw !== null && !Array.isArray(raw);
  const value = readSpec(
    isObject ? (raw as { spec?: unknown }).spec : undefined,
    deps.versions,
    deps.tenantDefaults,
  );
  return {
    value: { ...value, fast: parsed.data?.fast ?? false },
    problems: [...problems, ...value.problems],
  };
}
